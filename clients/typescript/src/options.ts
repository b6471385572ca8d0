// The names of all options. A misspelt one must not go unnoticed: without `claims`, nothing checks the claims.
import { tagOf } from './json-body.js'

const limits = ['timeout', 'signal']
const claims = ['claims', 'claimsDigest']
const request = ['params', 'headers', 'signer', 'coseHeaders']
const retry = ['idempotencyKey', 'retrySince']
const trust = ['serviceCertificate', 'trustFile', 'endorsements']
const receipt = [...trust, ...claims, 'transactionId']
const call = [...request, ...claims, ...retry, ...limits]
const connect = [
  'policy',
  'serviceCertificate',
  'clientCertificate',
  'token',
  'signer',
  'state',
  'verifier',
  'logger',
  ...limits,
]

interface Names {
  used: string[]
  /** Programs pass one object to related functions. These options of the others ask for nothing that this one could do. */
  ignored?: string[]
}

const functions = {
  connect: { used: connect },
  connectToOrigin: { used: limits },
  parseTrustFile: { used: ['successions', 'verifier'] },
  call: { used: ['method', 'path', 'body', ...call] },
  write: { used: call },
  read: { used: call },
  follow: { used: ['since', 'fromStart', 'onPosition', 'signal', ...request], ignored: ['timeout'] },
  sync: { used: limits, ignored: request },
  receipt: { used: [...claims, ...limits], ignored: [...request, ...retry] },
  verifyCoseReceipt: { used: receipt, ignored: [...connect, 'nodeCertificate'] },
  verifyJsonReceipt: { used: [...receipt, 'nodeCertificate'], ignored: connect },
  verifyReceipt: { used: [...receipt, 'nodeCertificate'], ignored: connect },
  verifyRoot: { used: trust, ignored: [...connect, ...receipt, 'nodeCertificate'] },
  verifyFork: { used: trust, ignored: [...connect, ...receipt, 'nodeCertificate'] },
  verifyByKey: { used: [...claims, 'transactionId'] },
} satisfies Record<string, Names>

/** Throws a TypeError for an option that a function does not have, and for expected claims of a wrong type. */
export function checkOptions(of: keyof typeof functions, options: object | undefined): void {
  if (options === undefined || options === null) return
  if (!['Object', 'Module'].includes(tagOf(options))) {
    throw new TypeError(`the options of ${of} are of the type ${tagOf(options)}: want a plain object`)
  }
  const { used, ignored = [] }: Names = functions[of]
  for (const [name, value] of Object.entries(options)) {
    if (!used.includes(name) && !ignored.includes(name)) {
      throw new TypeError(`unknown option ${name} of ${of}: use ${used.join(', ')}`)
    }
    // These would fail only when the write is committed.
    if (name === 'claims' && !['Undefined', 'String', 'Uint8Array', 'ArrayBuffer'].includes(tagOf(value))) {
      throw new TypeError(`claims is of the type ${tagOf(value)}: want text or a Uint8Array`)
    }
    if (name === 'claimsDigest' && value !== undefined && typeof value !== 'string') {
      throw new TypeError(`claimsDigest is of the type ${tagOf(value)}: want 64 hex characters`)
    }
  }
}
