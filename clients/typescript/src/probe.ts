// Lets a request to the application wait for as long as its node passes probes.
import { attemptTime, collect, Deadline, type Outgoing, type Reply, type Transport } from './http.js'
import { sleep } from './retry.js'

/** In milliseconds. Tests shorten them. */
export const times = {
  /** An attempt ends this long after it began, or after the last good probe. */
  attempt: attemptTime,
  /** From a request, or from a good probe, to the next probe. */
  after: 5000,
  /** The least time between two probes of one address. */
  gap: 1000,
}

/** The read is linearizable, so a node that is cut off from the quorum, or whose consensus hangs, does not pass. */
const probePath = '/node/root'
export const probeHeaders = { 'x-synod-consistency': 'linearizable' }

interface Probed {
  ended: number
  /** The key of the node that has passed. */
  node?: string
}

/** Requests that wait at one address share its probes. */
export class Prober {
  readonly #running = new Map<string, Promise<Probed>>()
  readonly #last = new Map<string, Probed>()
  readonly #closing = new AbortController()

  /** `send` returns the key of the node that has passed a probe. */
  constructor(private readonly send: (url: URL, signal: AbortSignal) => Promise<string | undefined>) {}

  /** Returns a probe that still runs or has just ended. If there is none, it starts one. */
  async ask(origin: string): Promise<Probed> {
    const last = this.#last.get(origin)
    if (last && performance.now() - last.ended < times.gap) return last
    const running = this.#running.get(origin) ?? this.#run(origin)
    this.#running.set(origin, running)
    return running
  }

  /** Ends the probes, so that they do not keep a process alive. */
  close(): void {
    this.#closing.abort()
  }

  async #run(origin: string): Promise<Probed> {
    const deadline = new Deadline(times.attempt - times.after, this.#closing.signal)
    const node = await this.send(new URL(probePath, origin), deadline.signal).catch(() => undefined)
    deadline.release()
    const probed = { ended: performance.now(), node }
    this.#last.set(origin, probed)
    this.#running.delete(origin)
    return probed
  }
}

/** Is `exchange` with a time limit that each good probe starts again. */
export async function exchangeWatched(
  transport: Transport,
  prober: Prober,
  url: URL,
  request: Outgoing,
  signal: AbortSignal,
): Promise<Reply> {
  const deadline = new Deadline(times.attempt, signal)
  let watching: AbortController | undefined // few requests get that far, and an abort is not cheap
  let keyOf: (() => string | undefined) | undefined
  const watch = async () => {
    watching = new AbortController()
    const done = watching.signal
    while (!done.aborted) {
      const node = keyOf?.()
      const probed = node === undefined ? undefined : await prober.ask(url.origin)
      const passed = probed !== undefined && probed.node === node
      if (passed && !done.aborted) deadline.restart(times.attempt)
      await sleep(passed ? times.after : times.gap, done)
    }
  }
  const timer = setTimeout(watch, times.after)
  try {
    const stream = await transport.send(url, request, deadline.signal, given => {
      keyOf = given
    })
    return await collect(stream)
  } finally {
    clearTimeout(timer)
    watching?.abort()
    deadline.release()
  }
}
