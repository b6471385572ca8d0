// What a client remembers. The clients for Go and Python, the proxy and the monitor use the same JSON.
import { type Content, digestOf, hex } from './bytes.js'
import { asText } from './cbor.js'
import { IdentityError, messageOf } from './errors.js'
import { fieldsOf, listOf, parseJSON } from './json.js'
import { parseRoot, type SignedRoot, verifyRoot } from './root.js'
import { Certificate } from './x509.js'

export interface Identity {
  /** PEM. An opaque block may follow, with the members and keepers that have replaced those of a trust file. */
  service_certificate: string
  /** The fingerprints of the service's earlier identities. They are refused from now on, and vouch for nothing. */
  previous: string[]
  /** Whether the service has shown hardware evidence. If so, a virtual one is refused from now on. */
  hardware: boolean
}

/** The identity that a trust check has accepted. */
export interface Accepted extends Identity {
  /** The fingerprint of the user's key that the service has, or has proven a recovery from. It is never saved. */
  matched?: string
  /** With a trust file: a root that extends its floor. Each root that the client accepts must be of the same history. */
  floor?: SignedRoot
  warnings?: string[]
}

export interface State extends Identity {
  version: 1
  root: SignedRoot
}

/** Keeps the JSON of a state. */
export interface StateStore {
  /** Returns undefined only if nothing was ever saved. */
  load(): Promise<Content | undefined> | Content | undefined
  save(json: string): Promise<void> | void
}

const recoveriesMax = 10_000

export async function loadState(store: StateStore, name: string): Promise<State | undefined> {
  try {
    const content = await store.load()
    return content === undefined ? undefined : await parseState(content)
  } catch (cause) {
    const advice = 'Restore it. If you delete it, the client cannot notice an earlier rollback'
    throw new IdentityError('state', `${name} cannot be used: ${messageOf(cause)}. ${advice}`, { cause })
  }
}

async function parseState(content: Content): Promise<State> {
  const f = fieldsOf(parseJSON(content), ['version', 'service_certificate', 'root'], ['previous', 'hardware'])
  const { hardware = false } = f
  if (f.version !== 1) throw new Error('its version is not 1')
  if (typeof hardware !== 'boolean') throw new Error('hardware is not a boolean')
  const pem = asText(f.service_certificate, 'service_certificate')
  const serviceCertificate = Certificate.fromPEM(pem)
  const previous = listOf(f.previous ?? [], recoveriesMax).map(item => hex(digestOf(item)))
  const root = parseRoot(f.root)
  await verifyRoot(root, { serviceCertificate })
  return { version: 1, service_certificate: serviceCertificate.pem + membersOf(pem), previous, hardware, root }
}

/** Returns the block that follows a state's certificate, or ''. Only the verifier reads it. */
export function membersOf(pem: string): string {
  const begin = pem.indexOf('-----BEGIN SYNOD MEMBERS-----')
  return begin < 0 ? '' : pem.slice(begin)
}

/** Returns a function that saves states one at a time. Of those that wait, it saves only the newest. */
export function saver(store: StateStore, name: string, saved?: State): (state: State) => Promise<void> {
  let [stored, wanted] = [JSON.stringify(saved), '']
  let queue = Promise.resolve()
  const flush = async () => {
    const json = wanted
    if (json === stored) return
    try {
      await store.save(`${json}\n`)
    } catch (cause) {
      throw new IdentityError('state', `${name} cannot be saved: ${messageOf(cause)}`, { cause })
    }
    stored = json
  }
  return state => {
    wanted = JSON.stringify(state)
    queue = queue.then(flush, flush)
    return queue
  }
}
