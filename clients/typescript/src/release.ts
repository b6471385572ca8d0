// Keeps writes away from nodes that are too old. Reads still go there, so that people can save their data.
import { ConnectionError, RequestError } from './errors.js'
import { exchange, later, type Reply, type Transport } from './http.js'
import { Again, join } from './retry.js'

// The same as Release in the Go package internal/base/oldest.
const oldest = [0, 6, 0]

/** Remembers that a node is new enough. It remembers no refusal, because the node may be upgraded. */
export class ReleaseCheck {
  passed = false
  #asking?: Promise<void>

  /** Throws if the node is too old. Concurrent calls share one request. */
  run(transport: Transport, node: URL, signal: AbortSignal): Promise<void> {
    this.#asking ??= this.#ask(transport, node, signal).finally(() => {
      this.#asking = undefined
    })
    return join(this.#asking, signal)
  }

  async #ask(transport: Transport, node: URL, signal: AbortSignal): Promise<void> {
    const version = await versionOf(transport, node, signal)
    if (isTooOld(version)) {
      const release = oldest.join('.')
      throw new ConnectionError(
        'unsupported',
        `the node runs ${JSON.stringify(version.slice(0, 40))}, and this release works only with Synod ${release} or newer. ` +
          `The request was not sent: upgrade the service to ${release} first, with the programs and the manual of ${release}. ` +
          'Or stop all its nodes, and recover the service from their files with this release (docs/operate/upgrade.md)',
      )
    }
    this.passed = true
  }
}

/** Returns '' for a response without a version: an interface or a gateway need not serve this path. */
async function versionOf(transport: Transport, node: URL, signal: AbortSignal): Promise<string> {
  let reply: Reply
  try {
    reply = await exchange(transport, new URL('/node/version', node), {}, signal)
  } catch (error) {
    if (!(error instanceof Again)) throw error
    if (transport.hidesRefusals && !signal.aborted) return ''
    throw new Again(error.message, { ...error.details, sent: false })
  }
  const postponed = reply.status === 503 && reply.headers.has('retry-after')
  if (postponed || new RequestError(reply).code === 'SessionConsistencyLost') throw later(reply, { sent: false })
  try {
    return String(reply.json<{ ccf_version: unknown }>().ccf_version)
  } catch {
    return ''
  }
}

/** Any other version than Synod's passes, because CCF's nodes have their own. */
function isTooOld(version: string): boolean {
  const numbers = /^synod-(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1) ?? []
  const difference = numbers.map((text, i) => Number(text) - oldest[i]).find(d => d !== 0) ?? 0
  return difference < 0
}
