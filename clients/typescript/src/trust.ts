// Decides whom to trust. The rules are in verifier.wasm, which is the Go client's own code.
import { type Bytes, base64, randomHex } from './bytes.js'
import { EvidenceError, IdentityError } from './errors.js'
import { exchange, isTransient, later, type Probe, type Reply } from './http.js'
import { Again, backOff } from './retry.js'
import type { Identity, State } from './state.js'
import { Certificate } from './x509.js'

const roundsMax = 8
const attemptsMax = 12

export interface Anchor {
  policy?: Bytes
  pinned?: Certificate
  /** Returns the compiled verifier. It is called only when the verifier is needed. */
  verifier(): Promise<WebAssembly.Module>
}

/** Asks one node for its evidence, on a connection that is not trusted yet. */
export async function checkTrust(
  anchor: Anchor,
  probe: Probe,
  node: URL,
  state: State | undefined,
  signal: AbortSignal,
): Promise<Identity> {
  const get = (path: string) => fetchPublic(probe, node, path, signal)
  const network = await get('/node/network')
  const virtual = await pinnedVirtual(anchor, state, network, probe, get)
  if (virtual) return virtual

  const [{ runVerifier }, module] = await Promise.all([import('./verifier.js'), anchor.verifier()])
  const responses: Record<string, { status: number; body: string }> = {}
  const keep = (path: string, reply: Reply) => {
    responses[path] = { status: reply.status, body: base64(reply.body) }
  }
  keep('/node/network', network)
  const question = {
    nonce: randomHex(32),
    policy: anchor.policy && base64(anchor.policy),
    pinned: anchor.pinned?.pem,
    node_certificate: probe.peer,
    state,
    responses,
  }
  for (let round = 0; round < roundsMax; round++) {
    const { need, error, trusted } = await runVerifier(module, { ...question, time: new Date().toISOString() })
    if (error?.reason === 'not_open') {
      // Members are still recovering the service.
      throw new Again(error.message, { cause: new IdentityError(error.reason, error.message), answered: true })
    }
    if (error) throw new (error.stage === 'identity' ? IdentityError : EvidenceError)(error.reason, error.message)
    if (trusted) {
      return {
        service_certificate: trusted.service_certificate,
        previous: trusted.previous ?? [],
        hardware: trusted.hardware === true,
      }
    }
    for (const path of need ?? []) keep(path, await get(path))
  }
  throw new EvidenceError('rounds', `the verifier has no verdict after ${roundsMax} rounds`)
}

async function fetchPublic(probe: Probe, node: URL, path: string, signal: AbortSignal): Promise<Reply> {
  for (let attempt = 1; ; attempt++) {
    const reply = await exchange(probe, new URL(node.origin + path), {}, signal)
    if (reply.status !== 202 && !isTransient(reply)) return reply
    if (attempt === attemptsMax) throw later(reply)
    await backOff(attempt + 1, later(reply), signal)
  }
}

/** The one case with nothing to verify: no policy, the pinned key, and no hardware now or before. */
async function pinnedVirtual(
  { policy, pinned }: Anchor,
  state: State | undefined,
  network: Reply,
  probe: Probe,
  get: (path: string) => Promise<Reply>,
): Promise<Identity | undefined> {
  if (policy || !pinned || state?.hardware) return undefined
  try {
    const shown = Certificate.fromPEM(network.json<Identity>().service_certificate)
    const known = state ? Certificate.fromPEM(state.service_certificate) : pinned
    if ([shown, known].some(certificate => certificate.key.fingerprint !== pinned.key.fingerprint)) return undefined
    // Otherwise somebody in between could say "virtual" for a service whose evidence is bad.
    const peer = probe.peer === undefined ? undefined : Certificate.fromPEM(probe.peer)
    if (peer && (peer.isCA || !(await peer.isSignedBy(pinned.key)))) return undefined
    if (!(await shown.isSignedBy(pinned.key))) return undefined
    if ((await get('/node/quotes/self')).json<{ format: string }>().format !== 'Insecure_Virtual') return undefined
    return { service_certificate: shown.pem, previous: state?.previous ?? [], hardware: false }
  } catch (error) {
    if (error instanceof Again) throw error
    return undefined // the verifier says what is wrong
  }
}
