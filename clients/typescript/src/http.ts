// What the client needs from HTTP. Node.js and browsers each have their own transport.
import { type Bytes, concat } from './bytes.js'
import { Again, forwardAdvice, isForwardTimeout } from './retry.js'
import { ConnectionError, RequestError } from './errors.js'
import type { Prober } from './probe.js'
import { Reply } from './reply.js'

export { Reply }

/** The largest body of a response, and the longest line of a feed, in bytes. */
export const bodyMax = 64 << 20

// A node waits ten seconds for a commit.
export const attemptTime = 20_000

export interface Outgoing {
  method?: string
  headers?: Record<string, string>
  body?: Bytes
}

export interface Stream {
  status: number
  headers: Headers
  chunks: AsyncIterable<Uint8Array>
}

/** Gets a function that returns the key of the node that has the request, as soon as that is known. */
export type Watch = (keyOf: () => string | undefined) => void

export interface Transport {
  /** Does not follow redirects. Throws Again if there is no response, or only that to another request. */
  send(url: URL, request: Outgoing, signal: AbortSignal, watch?: Watch): Promise<Stream>
  /** Without it, each attempt has a fixed time limit. With it, `send` must call `watch`. */
  prober?: Prober
  close(): void
  /** How many connections have ended. Browsers do not tell. */
  ended?(): number
  /** Browsers send no body with GET or HEAD. */
  readsHaveNoBody?: boolean
  /** In a browser, a gateway's refusal without CORS headers looks like a failed connection. */
  hidesRefusals?: boolean
}

/** A transport that has no credentials and trusts no certificate, but notices when it changes. */
export interface Probe extends Transport {
  /** PEM of the node's TLS certificate, after the first response. Browsers do not show it. */
  peer?: string
}

/**
 * Throws if a response names another request. A gateway's own response names none. The message shows neither key,
 * because a key can be enough to get a response again.
 */
export function checkRequestKey(sent: Outgoing['headers'], received: Headers): void {
  const named = received.get('x-synod-request-key')
  if (named && named !== sent?.['idempotency-key']) throw new Error('the response belongs to another request')
}

export async function collect({ status, headers, chunks }: Stream): Promise<Reply> {
  const parts: Uint8Array[] = []
  let size = 0
  for await (const chunk of chunks) {
    size += chunk.length
    if (size > bodyMax) throw new ConnectionError('too_large', `the response has more than ${bodyMax} bytes`)
    parts.push(chunk)
  }
  return new Reply(status, headers, concat(parts))
}

/** A signal that fires after some time, or with its parent. */
export class Deadline {
  readonly #controller = new AbortController()
  readonly #abort = () => this.#controller.abort(this.parent?.reason)
  #timer?: ReturnType<typeof setTimeout>
  readonly signal = this.#controller.signal

  constructor(
    ms: number,
    private readonly parent?: AbortSignal,
  ) {
    if (parent?.aborted) this.#abort()
    parent?.addEventListener('abort', this.#abort)
    this.restart(ms)
  }

  restart(ms: number): void {
    clearTimeout(this.#timer)
    const late = () => this.#controller.abort(new Error(`no response within ${ms} ms`))
    if (ms < 2 ** 31) this.#timer = setTimeout(late, ms)
  }

  release(): void {
    clearTimeout(this.#timer)
    this.parent?.removeEventListener('abort', this.#abort)
  }
}

/** Sends one request, and reads the whole response. */
export async function exchange(transport: Transport, url: URL, request: Outgoing, signal: AbortSignal): Promise<Reply> {
  const deadline = new Deadline(attemptTime, signal)
  try {
    return await collect(await transport.send(url, request, deadline.signal))
  } finally {
    deadline.release()
  }
}

/** Returns where a node sends a request, if it does. The transport checks that node's certificate as any other. */
export function redirectOf({ status, headers }: Pick<Stream, 'status' | 'headers'>, from: URL): URL | undefined {
  const location = headers.get('location')
  if ((status !== 307 && status !== 308) || !location) return undefined
  // A handler that has written can also respond 307.
  if (headers.has('x-synod-status') && !headers.has('x-synod-wrote')) return undefined
  const to = URL.canParse(location, from.href) ? new URL(location, from) : undefined
  if (to?.protocol !== 'https:')
    throw new Again(`${from.origin} redirects to an address that is not https`, { sent: false })
  return to
}

/** Returns the error for a response that may be different later, or from another node. */
export function later(reply: Reply, options: { sent?: boolean } = {}): Again {
  const cause = new RequestError(reply)
  const seconds = Number(reply.headers.get('retry-after'))
  const busy = cause.code === 'NodeBusy'
  const details = { ...options, cause, answered: true, pause: seconds * 1000, busy }
  const advice = isForwardTimeout(cause) ? `; ${forwardAdvice}` : ''
  return new Again(`${cause.code}: ${cause.message}${advice}`, details)
}

export function isTransient(reply: Reply): boolean {
  if (reply.status === 500) return new RequestError(reply).code === 'SessionConsistencyLost'
  if (reply.status === 502) return reply.headers.get('x-synod-wrote') !== 'nothing' // else it is a handler's
  return reply.status === 503 || reply.status === 504
}
