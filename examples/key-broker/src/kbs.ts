// The endpoints for workloads: the protocol of the Key Broker Service of Confidential Containers, version 0.4.
import { type DecodedRequest, endpoint } from 'synod:db'
import { fromBase64url, randomHex, sha256, toHex } from './bytes'
import { checkTee, evidenceOf } from './evidence'
import { encrypt, type PublicKey, publicKeyIn } from './jwe'
import { isInForce, whyNotInForce } from './permits'
import { failed, Refusal, reading } from './refusal'
import {
  allWorkloads,
  grants,
  keyOf,
  pathOf,
  releases,
  secretNamedIn,
  secrets,
  usedNonces,
  type Workload,
} from './store'
import { issue, open } from './token'

const COOKIE = 'kbs-session-id'

interface Nonce {
  jti: string
  tee: string
}

interface Token {
  workload: string
  /** After another vote on the workload, the machine has to attest again. */
  proposal: string
  tee: string
  attested: Attested
  key: PublicKey
}

interface Attestation {
  'runtime-data': { nonce: string; 'tee-pubkey': unknown }
  'tee-evidence': { primary_evidence: unknown; additional_evidence: string }
}

/** No response leaves before its transaction is committed, whatever the caller or the host has chosen. */
function kbsEndpoint(handler: (request: DecodedRequest) => EndpointResponse) {
  return endpoint((request: DecodedRequest): EndpointResponse => {
    ccf.rpc.holdUntilCommitted()
    try {
      return handler(request)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      return { statusCode: error.status, body: { type: error.code, detail: error.message } }
    }
  })
}

export const challenge = kbsEndpoint(request => {
  const { version, tee } = reading('request', () => ({ ...request.body.json<Record<string, unknown>>() }))
  if (typeof version !== 'string' || !version.startsWith('0.4.')) {
    throw failed('version', `the client has the protocol ${JSON.stringify(version)}, and the broker 0.4`)
  }
  checkTee(tee)
  const nonce = issue('nonce', { jti: randomHex(16), tee })
  return { body: { nonce, 'extra-params': { 'selected-hash-algorithm': 'sha256' } } }
})

const isEvidenceError = (error: unknown): error is EvidenceError => (error as Error).name === 'EvidenceError'

const refusalFor = (error: unknown): unknown =>
  isEvidenceError(error) ? new Refusal(401, error.check, error.message) : error

/** Says what runs. An empty policy accepts nothing, but its refusal describes a genuine machine. */
function identify(evidence: Evidence, reportData: ArrayBuffer): Attested {
  try {
    return ccf.attestation.verify(evidence, reportData, {})
  } catch (error) {
    if (isEvidenceError(error) && error.found) return error.found
    throw refusalFor(error)
  }
}

function workloadFor(found: Attested): Workload {
  const alike = allWorkloads().filter(w => w.platform === found.platform && w.measurement === found.measurement)
  const workload = alike.find(w => w.hostData === found.hostData)
  if (!workload) {
    throw failed(
      alike.length > 0 ? 'host data' : 'measurement',
      `members have approved no workload for ${JSON.stringify(found)}`,
    )
  }
  const ended = whyNotInForce(workload)
  if (ended) throw failed('workload', `the approval of ${workload.name} ${ended}`)
  return workload
}

function verify(evidence: Evidence, reportData: ArrayBuffer, workload: Workload): Attested {
  try {
    return ccf.attestation.verify(evidence, reportData, workload.policy)
  } catch (error) {
    throw refusalFor(error)
  }
}

export const attest = kbsEndpoint(request => {
  const sent = reading('request', () => {
    const body = request.body.json<Attestation>()
    return { runtime: { ...body['runtime-data'] }, evidence: { ...body['tee-evidence'] } }
  })
  const { jti, tee } = open<Nonce>('nonce', sent.runtime.nonce)
  if (usedNonces.has(jti)) throw failed('nonce', `the nonce ${jti} was used before`)
  const devices = sent.evidence.additional_evidence
  if (devices) {
    const found = JSON.stringify(devices).slice(0, 60)
    throw failed(
      'devices',
      `the additional evidence begins ${found}, and the broker cannot verify devices, such as GPUs`,
    )
  }
  const key = publicKeyIn(sent.runtime['tee-pubkey'])
  // The client has hashed the canonical JSON, whose keys are sorted.
  const reportData = sha256(JSON.stringify({ 'additional-evidence': '', nonce: sent.runtime.nonce, 'tee-pubkey': key }))
  const evidence = evidenceOf(tee, sent.evidence.primary_evidence)
  const workload = workloadFor(identify(evidence, reportData))
  const attested = verify(evidence, reportData, workload)
  usedNonces.insert({ id: jti })
  const token = issue('token', {
    workload: workload.name,
    proposal: workload.proposal,
    tee,
    attested,
    key,
  } satisfies Token)
  return { headers: { 'set-cookie': `${COOKIE}=${token}; Secure; HttpOnly` }, body: { token } }
})

/** Clients use either the header or the cookie. */
function tokenIn({ headers }: EndpointRequest): Token {
  const found =
    /^Bearer (\S+)$/i.exec(headers.authorization ?? '') ??
    new RegExp(`(?:^|; *)${COOKIE}=([^;]+)`).exec(headers.cookie ?? '')
  if (!found) throw failed('token', 'the request has none, so attest first')
  return open<Token>('token', found[1])
}

/** Adds the row of a release, and puts its digest into the receipt. The salt keeps the public digest from telling anything. */
function record(organisation: string, facts: object): void {
  const [last] = releases.list({ prefix: [organisation], reverse: true, limit: 1 }).items
  const number = (last?.number ?? 0) + 1
  const claim = JSON.stringify({ type: 'key-broker.release', number, ...facts, salt: randomHex(16) })
  releases.insert({ organisation, number, claim })
  ccf.rpc.setClaimsDigest(sha256(claim))
}

// One transaction reads the workload and the grant, and writes the release. So no release follows a revocation.
export const release = kbsEndpoint(request => {
  const token = tokenIn(request)
  const workload = allWorkloads().find(w => w.name === token.workload && w.proposal === token.proposal)
  if (!workload || !isInForce(workload)) throw failed('workload', `members have changed or removed ${token.workload}`)
  const name = secretNamedIn(request)
  const path = pathOf(name)
  if (!workload.secrets.includes(path))
    throw failed('vote', `members have not listed ${path} for ${workload.name}`, 403)
  const grant = grants.get([...keyOf(name), workload.digest])
  const secret = secrets.get(keyOf(name))
  if (!grant || !secret)
    throw failed('grant', `${name.organisation} has not granted ${path} to the code ${workload.digest}`, 403)
  const ended = whyNotInForce(grant)
  if (ended) throw failed('grant', `the grant of ${path} ${ended}`, 403)
  record(name.organisation, {
    secret: path,
    version: secret.version,
    grantedBy: grant.user,
    workload: workload.name,
    digest: workload.digest,
    proposal: workload.proposal,
    tee: token.tee,
    attested: token.attested,
    key: toHex(sha256(JSON.stringify(token.key))),
    time: new Date().toISOString(),
  })
  return { body: encrypt(fromBase64url(secret.base64url), token.key) }
})
