// Decides whom to trust. The rules are in verifier.wasm, which is the Go client's own code.
import { type Bytes, base64, randomHex } from './bytes.js'
import { EvidenceError, IdentityError } from './errors.js'
import { exchange, isTransient, later, type Probe, type Reply } from './http.js'
import { Again, backOff } from './retry.js'
import { parseRoot } from './root.js'
import { type Accepted, type Identity, membersOf, type State } from './state.js'
import { unchanged } from './unchanged.js'
import { Certificate, fingerprint } from './x509.js'

const roundsMax = 10
const attemptsMax = 12
// Members may still finish and sign a recovery, and a node may catch up.
const temporary = ['not_open', 'no_succession', 'behind']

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
  linked = false,
): Promise<Accepted> {
  const fetched = new Map<string, Reply>() // the verifier judges the same responses that have led to it
  const get = async (path: string) => {
    const reply = fetched.get(path) ?? (await fetchPublic(probe, node, path, signal))
    fetched.set(path, reply)
    return reply
  }
  const network = await get('/node/network')
  refuseOtherKey(anchor, state, network)
  const virtual = await pinnedVirtual(anchor, state, network, probe, get)
  if (virtual) return virtual
  if (anchor.policy && !anchor.pinned) {
    const same = await unchanged({ policy: anchor.policy, peer: probe.peer, state, linked, now: Date.now() }, get)
    if (same) return same
  }

  const [{ runVerifier }, module] = await Promise.all([import('./verifier.js'), anchor.verifier()])
  const question = {
    nonce: randomHex(32),
    policy: anchor.policy && base64(anchor.policy),
    pinned: anchor.pinned?.pem,
    node_certificate: probe.peer,
    state,
    linked,
  }
  for (let round = 0; round < roundsMax; round++) {
    // Also those that it has not asked for yet, because each round repeats the work of the last.
    const responses = Object.fromEntries(
      [...fetched].map(([path, { status, body }]) => [path, { status, body: base64(body) }]),
    )
    const time = new Date().toISOString()
    const { need, error, trusted } = await runVerifier(module, { ...question, responses, time })
    if (error && temporary.includes(error.reason)) {
      throw new Again(error.message, { cause: new IdentityError(error.reason, error.message), answered: true })
    }
    if (error) throw new (error.stage === 'identity' ? IdentityError : EvidenceError)(error.reason, error.message)
    if (trusted) {
      return {
        service_certificate: trusted.service_certificate + (trusted.members ?? ''),
        previous: trusted.previous ?? [],
        hardware: trusted.hardware === true,
        matched: trusted.matched,
        floor: trusted.root === undefined ? undefined : parseRoot(trusted.root),
        warnings: trusted.warnings,
      }
    }
    for (const path of need ?? []) await get(path)
  }
  throw new EvidenceError('rounds', `the verifier has no verdict after ${roundsMax} rounds`)
}

async function fetchPublic(probe: Probe, node: URL, path: string, signal: AbortSignal): Promise<Reply> {
  for (let attempt = 1; ; attempt++) {
    const reply = await exchange(probe, new URL(node.origin + path), {}, signal)
    if (reply.status !== 202 && !isTransient(reply)) return reply
    // A node that lacks an old ledger file would refuse for ever. The verifier says what that means.
    if (/^\/node\/(root|consistency)\?/.test(path)) return reply
    // So would an interface that lacks an endpoint.
    if (path.endsWith('optional=true')) return reply
    if (attempt === attemptsMax) throw later(reply)
    await backOff(attempt + 1, later(reply), signal)
  }
}

/** Without a policy, no key but the pinned one can pass. The verifier would take seconds to say the same. */
function refuseOtherKey({ policy, pinned }: Anchor, state: State | undefined, network: Reply): void {
  if (policy || !pinned) return
  const [pin, shown] = [pinned.key.fingerprint, keyOf(network)]
  if (!shown || shown === pin) return
  const advice =
    'only a trust file follows a recovery, and members write one with synod trust write. If members confirm the new fingerprint, pin the new certificate'
  if (state && fingerprint(state.service_certificate) === shown) {
    throw new IdentityError(
      'other_service',
      `the state is of the service ${shown}, but nothing proves that it follows from the trusted key ${pin}: ${advice}, and keep the state`,
    )
  }
  throw new IdentityError('changed', `the service at this address is ${shown}, not ${pin}: ${advice}`)
}

function keyOf(network: Reply): string | undefined {
  try {
    return fingerprint(network.json<Identity>().service_certificate)
  } catch {
    return undefined // the verifier says what is wrong
  }
}

/** A pin leaves nothing to verify with no policy, the pinned key, and no hardware now or before. */
async function pinnedVirtual(
  { policy, pinned }: Anchor,
  state: State | undefined,
  network: Reply,
  probe: Probe,
  get: (path: string) => Promise<Reply>,
): Promise<Accepted | undefined> {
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
    return {
      service_certificate: shown.pem + membersOf(state?.service_certificate ?? ''),
      previous: state?.previous ?? [],
      hardware: false,
      matched: pinned.key.fingerprint,
    }
  } catch (error) {
    if (error instanceof Again) throw error
    return undefined // the verifier says what is wrong
  }
}
