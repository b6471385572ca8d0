// The options of a client, and what it needs from its platform.
import { bytesOf, type Content } from './bytes.js'
import type { Caller } from './call.js'
import { coseSigner, type Signer } from './cose.js'
import { EvidenceError, IdentityError, messageOf } from './errors.js'
import type { Probe, Transport } from './http.js'
import { type Logger, OutageLog } from './log.js'
import { checkOptions } from './options.js'
import { verifyJsonReceipt } from './receipt-json.js'
import { Service } from './service.js'
import { defaultTimeout, type Limits, Session } from './session.js'
import { loadState, type StateStore, saver } from './state.js'
import { checkTrust } from './trust.js'
import { type Certificate, certificateOption, fingerprint } from './x509.js'

export interface ConnectOptions extends Limits {
  /** The content of a trust file, or of another policy file. This or `serviceCertificate` is required. */
  policy?: Content
  /** PEM: pins the service's key. Of several certificates, only the first counts. */
  serviceCertificate?: Content
  /** PEM, for TLS. Only in Node.js: a browser lets its user choose. */
  clientCertificate?: { certificate: Content; key: Content }
  token?: Caller['token']
  /** Signs each request as COSE_Sign1. */
  signer?: Signer
  /** Where to remember the identity and the newest root: a file's name, in browsers a key of localStorage, or a store. */
  state?: string | StateStore
  /** Where verifier.wasm is, if not in this package; or its bytes. */
  verifier?: string | URL | Uint8Array
  /** Is told why calls are being repeated, and once if the policy is weak or outdated. The default is `console`. */
  logger?: Logger
}

export interface Platform {
  probe(): Probe
  dial(service: Certificate): Transport
  store(name: string): StateStore
  load(verifier: string | URL): Promise<Uint8Array>
}

export async function connectOn(
  platform: Platform,
  urls: string | URL | (string | URL)[],
  o: ConnectOptions,
): Promise<Service> {
  checkOptions('connect', o)
  checkValues(o)
  const nodes = [urls].flat().map(nodeOf)
  if (nodes.length === 0) throw new TypeError('give the URL of at least one node')
  const pinned =
    o.serviceCertificate === undefined ? undefined : certificateOption('serviceCertificate', o.serviceCertificate)
  const policy = o.policy === undefined ? undefined : bytesOf(o.policy)
  const anchor = { pinned, policy, verifier: () => compiled(platform, o.verifier) }
  const sign = o.signer && (await coseSigner(o.signer))

  const [store, name] =
    typeof o.state === 'string' ? [platform.store(o.state), `the state in ${o.state}`] : [o.state, 'the state']
  const state = store && (await loadState(store, name))
  const session = new Session({
    nodes,
    state,
    timeout: o.timeout ?? defaultTimeout,
    save: store && saver(store, name, state),
    log: new OutageLog(o.logger ?? console),
    dial: platform.dial,
    checkTrust(node, current, signal, linked) {
      const probe = platform.probe()
      return checkTrust(anchor, probe, node, current, signal, linked).finally(() => probe.close())
    },
  })
  try {
    await session.open(o)
  } catch (cause) {
    // A mix-up cannot be refused earlier, because a recovery may lead from the state to the pin.
    const otherKey = cause instanceof IdentityError && ['other_service', 'changed'].includes(cause.kind)
    if (!otherKey || !state || !pinned) throw cause
    if ([fingerprint(state.service_certificate), ...state.previous].includes(pinned.key.fingerprint)) throw cause
    const problem = `${name} belongs to another service than serviceCertificate. Use one state for each service`
    throw new IdentityError('state', problem, { cause })
  }
  return new Service({ session, token: o.token, sign, verifyEarlier: verifyJsonReceipt })
}

function checkValues(o: ConnectOptions): void {
  if (o?.policy === undefined && o?.serviceCertificate === undefined) {
    throw new TypeError('say whom to trust: pass the option policy or serviceCertificate')
  }
  if (o.policy?.length === 0) throw new TypeError('policy is empty: pass the content of the policy file')
  if (o.policy !== undefined && typeof o.policy !== 'string' && !(o.policy instanceof Uint8Array)) {
    throw new TypeError('policy: pass the content of the policy file, as text or bytes')
  }
  if (o.state === '') throw new TypeError('state is empty: pass a name, or leave the option out')
  if (o.logger !== undefined && typeof o.logger?.warn !== 'function') {
    throw new TypeError('logger: want an object with a method warn, such as console')
  }
  if ([o.clientCertificate, o.token, o.signer].filter(option => option !== undefined).length > 1) {
    throw new TypeError('pass only one of clientCertificate, token and signer')
  }
  if (o.timeout !== undefined && !(o.timeout > 0))
    throw new TypeError(`timeout ${o.timeout}: want more than 0 milliseconds`)
}

function nodeOf(given: string | URL): URL {
  const url = URL.canParse(given) ? new URL(given) : undefined
  if (url?.protocol !== 'https:' || url.href !== `${url.origin}/`) {
    throw new TypeError(
      `the URL of a node must be https://HOST or https://HOST:PORT, with nothing else${url ? '' : `, not ${given}`}`,
    )
  }
  return url
}

const modules = new Map<unknown, Promise<WebAssembly.Module>>()

export function compiled(
  platform: Pick<Platform, 'load'>,
  given: ConnectOptions['verifier'],
): Promise<WebAssembly.Module> {
  const compile = async () => {
    try {
      const source = given ?? new URL('../verifier.wasm', import.meta.url)
      return await WebAssembly.compile(bytesOf(source instanceof Uint8Array ? source : await platform.load(source)))
    } catch (cause) {
      modules.delete(key)
      throw new EvidenceError(
        'verifier',
        `verifier.wasm cannot be loaded: ${messageOf(cause)}. Set the option verifier`,
        { cause },
      )
    }
  }
  const key = given instanceof URL ? given.href : given
  if (!modules.has(key)) modules.set(key, Promise.resolve().then(compile))
  return modules.get(key)!
}
