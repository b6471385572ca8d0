// COSE_Sign1 (RFC 9052).
import { encode, Tagged } from 'cborg'
import { type Bytes, type Content, decodePEM, hex, sha256, utf8 } from './bytes.js'
import { asBytes, asInt, asMap, decode, type Header, Reader } from './cbor.js'
import { certificateOption, type PublicKey } from './x509.js'

export const label = { algorithm: 1, critical: 2, kid: 4, claims: 15, tree: 395, proofs: 396, ccf: 'ccf.v1' }

const tagSign1 = 18
const headerMax = 64 << 10

export interface Message {
  /** The protected header as it was signed. */
  headerBytes: Bytes
  header: Header
  unprotected: Header
  /** Null if it is detached. */
  payload: Bytes | null
  signature: Bytes
}

export function parseMessage(bytes: Uint8Array): Message {
  const reader = new Reader(bytes)
  reader.head('tag', tagSign1)
  reader.head('array', 4)
  const headerBytes = asBytes(reader.value(), 'the protected header')
  const start = reader.position
  const unprotected = asMap(reader.value(), 'the unprotected header')
  if (Math.max(headerBytes.length, reader.position - start) > headerMax) {
    throw new Error(`a header has more than ${headerMax} bytes`)
  }
  const payload = reader.value()
  const signature = asBytes(reader.value(), 'the signature')
  reader.end()
  const header = asMap(decode(headerBytes), 'the protected header')
  if (header.has(label.critical) || unprotected.has(label.critical))
    throw new Error('critical headers are not supported')
  if ([...unprotected.keys()].some(key => header.has(key))) throw new Error('a label is in both headers')
  asInt(header.get(label.algorithm), 'the algorithm')
  if (header.has(label.kid)) asBytes(header.get(label.kid), 'the key ID')
  return {
    headerBytes,
    header,
    unprotected,
    payload: payload === null ? null : asBytes(payload, 'the payload'),
    signature,
  }
}

/** Writes a message without unprotected headers. */
export const encodeMessage = (m: Pick<Message, 'headerBytes' | 'payload' | 'signature'>): Bytes =>
  new Uint8Array(encode(new Tagged(tagSign1, [m.headerBytes, new Map(), m.payload, m.signature])))

export const toBeSigned = (headerBytes: Uint8Array, payload: Uint8Array) =>
  encode(['Signature1', headerBytes, new Uint8Array(), payload]) as Bytes

export async function isSignedBy(key: PublicKey, m: Message, payload: Bytes): Promise<boolean> {
  const fits = key.curve?.algorithms.includes(m.header.get(label.algorithm) as number)
  return !!fits && key.verifies(m.signature, toBeSigned(m.headerBytes, payload))
}

/** A user who signs requests. */
export interface Signer {
  /** PEM. */
  certificate: Content
  /** PEM (PKCS #8), or a key of WebCrypto, which need not be extractable. */
  key: Content | CryptoKey
}

/** Protected headers. Labels that are numbers need a Map. */
export type CoseHeaders = Record<string, unknown> | Map<string | number, unknown>

export type Sign = (payload: Uint8Array, headers?: CoseHeaders) => Promise<Bytes>

/**
 * Returns a function that makes COSE_Sign1 messages for the policy user_cose_sign1. Their protected header has the
 * algorithm, the user's ID as key ID, and the given headers. A header with the value undefined is left out.
 */
export async function coseSigner(signer: Signer): Promise<Sign> {
  const certificate = certificateOption('signer.certificate', signer.certificate)
  const { namedCurve, hash, algorithms } = certificate.key.curve!
  const algorithm = { name: 'ECDSA', namedCurve, hash }
  const key = await privateKey(signer.key, algorithm)
  const kid = utf8(hex(sha256(certificate.der)))
  const sign = async (message: Bytes) => new Uint8Array(await crypto.subtle.sign(algorithm, key, message))
  if (!(await certificate.key.verifies(await sign(kid), kid))) {
    throw new TypeError('signer.key does not match signer.certificate. Use both files of the same user')
  }
  return async (payload, headers = {}) => {
    const given = headers instanceof Map ? headers : Object.entries(headers)
    const all = new Map<unknown, unknown>([[label.kid, kid], ...given, [label.algorithm, algorithms[0]]])
    const headerBytes = encode(new Map([...all].filter(([, value]) => value !== undefined))) as Bytes
    const signature = await sign(toBeSigned(headerBytes, payload))
    return encodeMessage({ headerBytes, payload: payload as Bytes, signature })
  }
}

async function privateKey(key: Signer['key'], algorithm: EcKeyImportParams): Promise<CryptoKey> {
  if (typeof key !== 'string' && !(key instanceof Uint8Array)) return key
  const pkcs8 = decodePEM('PRIVATE KEY', key)
  if (!pkcs8) throw new TypeError('signer.key is not plain PKCS #8. Convert it: openssl pkcs8 -topk8 -nocrypt -in KEY')
  return crypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']).catch(() => {
    throw new TypeError(`signer.key is damaged, or not on ${algorithm.namedCurve} as signer.certificate is`)
  })
}
