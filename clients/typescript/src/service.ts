import { type Call, type Caller, type CallOptions, call, type Result, verifiedReceipt } from './call.js'
import { type FeedEvent, type FollowOptions, follow } from './feed.js'
import { checkOptions } from './options.js'
import type { ExpectedClaims, Receipt } from './receipt.js'
import type { SignedRoot } from './root.js'
import { type Attempt, type Limits, unreachable } from './session.js'
import type { State } from './state.js'
import { parseTxID } from './txid.js'

/** A service that has passed the trust check. Calls can run concurrently. After a HistoryError, all of them fail. */
export class Service {
  readonly #caller: Caller

  /** Use `connect`. */
  constructor(caller: Caller) {
    this.#caller = caller
  }

  /** Of the service's current identity. */
  get fingerprint(): string {
    return this.#caller.session.channel.certificate.key.fingerprint
  }

  /** The fingerprint of your key that the service has, or has proven a recovery from. Null if a policy names only code. */
  get trusted(): string | null {
    return this.#caller.session.matched ?? null
  }

  /** A copy of what the client remembers. */
  get state(): State {
    return structuredClone(this.#caller.session.state)
  }

  /** Runs a request once, however often it has to be sent. Waits for the commit, and verifies the receipt. */
  async call(request: Call): Promise<Result> {
    checkOptions('call', request)
    return call(this.#caller, request)
  }

  /** Calls with POST. */
  async write(path: string, body?: unknown, options: CallOptions = {}): Promise<Result> {
    checkOptions('write', options)
    return this.call({ ...options, method: 'POST', path, body })
  }

  /** Calls with GET. */
  async read(path: string, options: CallOptions = {}): Promise<Result> {
    checkOptions('read', options)
    return this.call({ ...options, method: 'GET', path })
  }

  /** Fetches the service's newest root, and checks that it extends the known one. */
  async sync(limits: Limits = {}): Promise<SignedRoot> {
    checkOptions('sync', limits)
    const { session } = this.#caller
    await session.retrying(limits, ({ signal }) => session.ready(signal, true), unreachable)
    return this.state.root
  }

  /** Fetches and verifies a receipt. One from before a recovery is in JSON. */
  async receipt(transactionId: string, options: ExpectedClaims & Limits = {}): Promise<Receipt> {
    checkOptions('receipt', options)
    const { session } = this.#caller
    const { text } = parseTxID(transactionId)
    const once = async (attempt: Attempt) => {
      await session.ready(attempt.signal)
      return verifiedReceipt(this.#caller, text, options, attempt)
    }
    return session.retrying(options, once, unreachable)
  }

  /** Yields the events of a feed, in order and once each. After a failure it syncs, and resumes. */
  follow(path: string, options: FollowOptions = {}): AsyncGenerator<FeedEvent, void> {
    return follow(this.#caller, path, options)
  }

  /** Closes all connections. Running calls fail. */
  close(): void {
    this.#caller.session.close()
  }
}
