// The trusted identity, the newest root, and the node in use. Every request passes through here.
import { ConnectionError, HistoryError, IdentityError, ReceiptError, RequestError } from './errors.js'
import {
  Deadline,
  exchange,
  isTransient,
  later,
  type Outgoing,
  type Reply,
  redirectOf,
  type Transport,
} from './http.js'
import type { OutageLog } from './log.js'
import { exchangeWatched } from './probe.js'
import { ReleaseCheck } from './release.js'
import { checkConsistency, parseProof, parseRoot, type SignedRoot, signerOf, sizeOf, verifyRoot } from './root.js'
import { Again, backOff, busyPause, join } from './retry.js'
import type { Identity, State, Accepted } from './state.js'
import { parseTxID } from './txid.js'
import { Certificate } from './x509.js'

const trustAge = 600_000
const syncAge = 60_000
const prefixesKept = 256
const alsoMax = 64 // further sizes in one request for proofs
export const redirectsMax = 10
export const defaultTimeout = 60_000

export interface Setup {
  nodes: URL[]
  /** Milliseconds. */
  timeout: number
  state?: State
  log?: OutageLog
  /** Lets short sessions with one service share one request for its version. */
  release?: ReleaseCheck
  save?(state: State): Promise<void>
  /** `linked` says that this session has checked the state, and has not just loaded it. */
  checkTrust(node: URL, state: State | undefined, signal: AbortSignal, linked: boolean): Promise<Accepted>
  /** Returns a transport that accepts only nodes of this service. */
  dial(service: Certificate): Transport
}

/** A way to the nodes of one identity of the service. */
export interface Channel {
  certificate: Certificate
  transport: Transport
}

/** A proof that came with a root, for the size that the request has named. */
export interface Hint {
  since: bigint
  proof?: string[]
}

export interface Limits {
  /** Milliseconds for all attempts together. */
  timeout?: number
  signal?: AbortSignal
}

/** One attempt's view of the session. */
export interface Attempt {
  node: URL
  signal: AbortSignal
}

export class Session {
  // Both are set by the first refresh. Until then the session is not handed out.
  state!: State
  channel!: Channel
  matched?: string
  readonly #closing = new AbortController()
  readonly #prefixes = new Set<string>() // recent roots that the newest is known to extend
  readonly #waiting = new Map<string, { root: SignedRoot; channel: Channel }>() // verified, but not yet compared
  readonly #release: ReleaseCheck
  #turn?: Promise<void>
  #ended?: Error
  #node = 0
  #refreshing?: Promise<void>
  #trusted?: { at: number; view: bigint }
  #syncedAt?: number
  #failures = 0
  #endedAtSync?: number
  #proving?: Promise<unknown>

  constructor(readonly setup: Setup) {
    if (setup.state) this.state = setup.state
    this.#release = setup.release ?? new ReleaseCheck()
  }

  get node(): URL {
    return this.setup.nodes[this.#node]
  }

  /** Connects. An address that does not respond at all is more likely wrong than busy, so this gives up early. */
  async open(limits: Limits): Promise<void> {
    let silent = 0
    const enough = (failure: Again) => !failure.details.answered && ++silent >= 5 * this.setup.nodes.length
    try {
      await this.retrying(limits, ({ signal }) => this.ready(signal), unreachable, enough)
    } catch (error) {
      this.close()
      throw error
    }
  }

  close(): void {
    this.#ended ??= new ConnectionError('closed', 'the client is closed')
    this.#closing.abort()
    this.channel?.transport.close()
  }

  /** Throws after a history error, and after close. */
  check(): void {
    if (this.#ended) throw this.#ended
  }

  /** Runs attempts, at one node after the other, until one does not throw Again or the time is over. */
  async retrying<T>(
    limits: Limits,
    attempt: (a: Attempt) => Promise<T>,
    giveUp: (last: Again) => Error,
    enough?: (last: Again) => boolean,
  ): Promise<T> {
    const deadline = new Deadline(limits.timeout ?? this.setup.timeout, limits.signal)
    const { signal } = deadline
    const began = performance.now()
    let last: Again | undefined
    let asked = 0 // the longest pause that a busy node has asked for in this round
    try {
      for (let failures = 0; ; failures++) {
        this.check()
        const node = this.node
        try {
          return await this.watched(node, attempt({ node, signal }))
        } catch (error) {
          if (!(error instanceof Again)) throw error
          if (!signal.aborted || !last) last = error // the deadline is not the cause
          if (!signal.aborted) this.report(node, error, began)
          this.failed(node, error)
          asked = Math.max(asked, busyPause(error))
          const triedAll = (failures + 1) % this.setup.nodes.length === 0
          await backOff(failures, error, signal, triedAll ? asked : 0)
          if (triedAll) asked = 0
          if (signal.aborted || enough?.(error)) throw giveUp(last)
        }
      }
    } finally {
      deadline.release()
    }
  }

  report(node: URL, failure: Again, began: number): void {
    if (!this.#ended) this.setup.log?.failed(node, failure, began)
  }

  watched<T>(node: URL, work: Promise<T>): Promise<T> {
    this.setup.log?.watch(node, work)
    return work
  }

  /** After a failure, the next request may reach another service. So it has to sync first. */
  failed(node: URL, failure: Again): void {
    this.#failures++
    this.#syncedAt = undefined
    if (failure.details.untrusted) this.#trusted = undefined
    if (node === this.node) this.#node = (this.#node + 1) % this.setup.nodes.length
  }

  /** Code changes only with the view, so the evidence is checked again in each. */
  sawView(view: bigint): void {
    if (this.#trusted && view > this.#trusted.view) this.#trusted = undefined
  }

  /** Checks the trust and syncs, if that is due. With `fresh`, it syncs in any case. */
  async ready(signal: AbortSignal, fresh = false): Promise<void> {
    this.check()
    if (fresh && this.#refreshing) await join(this.#refreshing, signal)
    if (fresh || this.#refreshing || !this.#isTrusted() || !this.#isSynced()) {
      this.#refreshing ??= this.#refresh().finally(() => {
        this.#refreshing = undefined
      })
      await join(this.#refreshing, signal)
    }
    this.check()
  }

  /** Does the same as `ready`, and refuses a node whose release is too old. */
  async readyToWrite({ node, signal }: Attempt): Promise<void> {
    await this.ready(signal)
    if (this.#release.passed) return
    await this.#release.run(this.channel.transport, node, signal)
    await this.ready(signal) // a connection may have ended meanwhile
  }

  /** A pool replaces a closed connection without a failure. That would hide a restart from an old disk. */
  #isSynced(): boolean {
    return isRecent(this.#syncedAt, syncAge) && this.#endedAtSync === this.channel.transport.ended?.()
  }

  #isTrusted(): boolean {
    return isRecent(this.#trusted?.at, trustAge)
  }

  async #refresh(): Promise<void> {
    const attempt = { node: this.node, signal: this.#closing.signal }
    const failures = this.#failures
    try {
      if (this.#isTrusted()) await this.#syncTrusted(attempt)
      if (!this.#isTrusted()) await this.#identify(attempt) // also if that sync has shown a new view
    } catch (error) {
      if (error instanceof Again) this.failed(attempt.node, error)
      throw this.#noted(error)
    }
    this.#endedAtSync = this.channel.transport.ended?.()
    if (failures === this.#failures) this.#syncedAt = Date.now()
  }

  async #syncTrusted(attempt: Attempt): Promise<void> {
    try {
      await this.#sync(this.channel, this.state, attempt)
    } catch (error) {
      // A browser's TLS does not depend on the service's key, so a root is its first sign of a recovery.
      if (!(error instanceof ReceiptError && error.kind === 'wrong_service')) throw error
      this.#trusted = undefined
    }
  }

  /** Takes over a node's identity only together with a root that extends the known one. */
  async #identify(attempt: Attempt): Promise<void> {
    const identity = await this.setup.checkTrust(attempt.node, this.state, attempt.signal, this.matched !== undefined)
    const old: Channel | undefined = this.channel
    const certificate = Certificate.fromPEM(identity.service_certificate)
    const channel =
      old?.certificate.pem === certificate.pem ? old : { certificate, transport: this.setup.dial(certificate) }
    try {
      const root = await this.#sync(channel, identity, attempt)
      this.matched = identity.matched
      for (const warning of identity.warnings ?? []) this.setup.log?.once(warning)
      this.#trusted = { at: Date.now(), view: parseTxID(root.transaction_id).view }
    } finally {
      for (const unused of [old, channel]) if (unused !== this.channel || this.#ended) unused?.transport.close()
    }
  }

  async #sync(channel: Channel, identity: Accepted, attempt: Attempt): Promise<SignedRoot> {
    const { floor } = identity
    let known: SignedRoot | undefined = this.state?.root
    if (floor && (!known || sizeOf(floor) > sizeOf(known))) known = floor
    const since = known ? sizeOf(known) : 0n
    let shown = await this.#newest(channel, since, attempt)
    if (known && sizeOf(shown.root) < since) {
      // A follower may only be behind. After a linearizable read, that is no excuse.
      shown = await this.#newest(channel, since, attempt, { 'x-synod-consistency': 'linearizable' })
      if (sizeOf(shown.root) < since) throw new HistoryError('rollback', known, shown.root)
    }
    const hint = { since, proof: shown.proof }
    // The trust check had a connection of its own, so the host can lead this one to another copy of the service.
    if (floor) checkConsistency(floor, shown.root, await this.#proof(channel, floor, shown.root, hint, attempt))
    await this.#extend(channel, shown.root, hint, attempt, identity)
    return shown.root
  }

  async #newest(channel: Channel, since: bigint, attempt: Attempt, headers?: Record<string, string>) {
    const reply = await this.send(`/node/root${since ? `?since=${since}` : ''}`, { headers }, attempt, channel)
    if (reply.status === 404 && !headers) {
      throw new ConnectionError(
        'unsupported',
        `${attempt.node.origin} has no /node/root, so its history cannot be verified: it is CCF, or its release of Synod is too old`,
      )
    }
    if (reply.status !== 200) throw later(reply)
    const { root, proof } = objectOf(reply)
    const parsed = parseRoot(root)
    await verifyRoot(parsed, { serviceCertificate: channel.certificate })
    return { root: parsed, proof: proof == null ? undefined : parseProof(proof) }
  }

  /** Checks that the root of a verified receipt is consistent with the newest root, and keeps the newer one. */
  async accept(channel: Channel, root: SignedRoot, hint: Hint, attempt: Attempt): Promise<void> {
    try {
      await this.#extendTogether(channel, root, hint, attempt)
    } catch (error) {
      if (error instanceof HistoryError && error.kind === 'bad_proof' && sizeOf(root) < sizeOf(error.known)) {
        // A node with another history cannot prove anything about our root. Its own newest root shows why.
        await this.#sync(channel, this.state, attempt).catch(cause => this.#noted(cause))
      }
      throw this.#noted(error)
    }
  }

  /**
   * Checks that the newest root extends one that no trusted key has signed. Anybody can make up such a root, so a
   * failure says nothing about the service's history.
   */
  async checkPrefix(root: SignedRoot, attempt: Attempt): Promise<void> {
    const known = this.state.root
    try {
      checkConsistency(known, root, await this.#proof(this.channel, known, root, { since: 0n }, attempt))
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error
      throw new ReceiptError('wrong_service', "the receipt has another key, and is not in the service's ledger")
    }
  }

  /**
   * The call whose turn it is proves the roots of all that wait. A root that this leaves unproven gets a proof of its
   * own, so its call meets any fork itself.
   */
  async #extendTogether(channel: Channel, own: SignedRoot, hint: Hint, attempt: Attempt): Promise<void> {
    const name = nameOf(own)
    const alone = () => this.#extend(channel, own, hint, attempt)
    if (sizeOf(own) <= (hint.since || sizeOf(this.state.root)) || this.#prefixes.has(name)) return alone()
    this.#waiting.set(name, { root: own, channel })
    while (this.#turn && this.#waiting.has(name)) await join(this.#turn, attempt.signal)
    if (!this.#waiting.delete(name)) return alone()
    const needsNoRequest = hint.proof && hint.since === sizeOf(this.state.root)
    const others = [...this.#waiting.values()].filter(other => other.channel === channel).map(other => other.root)
    const roots = [own, ...others].slice(0, needsNoRequest ? 1 : alsoMax)
    this.#waiting.set(name, { root: own, channel }) // calls with the same root wait for this one
    const work = roots.length > 1 ? this.#proveAll(channel, roots, attempt) : alone()
    const done = () => {
      for (const root of roots) this.#waiting.delete(nameOf(root))
      this.#turn = undefined
    }
    this.#turn = work.then(done, done)
    await work
    if (roots.length > 1) await alone()
  }

  /** Asks for the proofs from the newest root and from all others to the largest one. */
  async #proveAll(channel: Channel, roots: SignedRoot[], attempt: Attempt): Promise<void> {
    const known = this.state.root
    const largest = roots.reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a), known)
    // Each size once: a further proof may be empty, and must not replace the one from the newest root.
    const sizes = [...new Set([known, ...roots].map(sizeOf))].filter(size => size < sizeOf(largest))
    const proofs = await this.#proofs(channel, sizes, sizeOf(largest), attempt)
    if (largest !== known) {
      await this.#extend(channel, largest, { since: sizeOf(known), proof: proofs.get(sizeOf(known)) }, attempt)
    }
    for (const root of roots) {
      if (isConsistent(root, largest, proofs.get(sizeOf(root)) ?? [])) this.#keepPrefix(root)
    }
  }

  #keepPrefix(root: SignedRoot): void {
    this.#prefixes.add(nameOf(root))
    if (this.#prefixes.size > prefixesKept) this.#prefixes.delete(this.#prefixes.values().next().value!)
  }

  async #extend(channel: Channel, seen: SignedRoot, hint: Hint, attempt: Attempt, identity?: Identity): Promise<void> {
    let known: SignedRoot | undefined
    // Another call can bring a newer root while this one waits for a proof.
    while (known !== this.state?.root && !this.#prefixes.has(nameOf(seen))) {
      const advances = sizeOf(seen) > sizeOf(this.state.root)
      if (advances && this.#proving) {
        // One at a time: only the first of several proofs from the same root would be of use.
        await join(this.#proving, attempt.signal)
        continue
      }
      known = this.state.root
      const fetching = this.#proof(channel, known, seen, hint, attempt)
      const done = () => {
        this.#proving = undefined
      }
      if (advances) this.#proving = fetching.then(done, done)
      const proof = await fetching
      try {
        checkConsistency(known, seen, proof)
      } catch (error) {
        // A recovery from a shorter ledger: no one key has signed both roots.
        const recovered = error instanceof HistoryError && error.fork && signerOf(known) !== signerOf(seen)
        throw recovered ? new HistoryError('rollback', known, seen) : error
      }
      if (sizeOf(seen) <= sizeOf(known)) break
    }
    this.check()
    const isNewer = !this.state || sizeOf(seen) > sizeOf(this.state.root)
    if (identity) this.channel = channel
    else if (isNewer && channel.certificate.key.fingerprint !== this.channel.certificate.key.fingerprint) {
      throw new ReceiptError('wrong_service', 'an earlier identity of the service has signed a root after its end')
    }
    const { service_certificate, previous, hardware } = identity ?? this.state
    this.state = { version: 1, service_certificate, previous, hardware, root: isNewer ? seen : this.state.root }
    this.#keepPrefix(seen)
    this.sawView(parseTxID(seen.transaction_id).view)
    await this.setup.save?.(this.state)
  }

  async #proof(channel: Channel, known: SignedRoot, seen: SignedRoot, hint: Hint, attempt: Attempt): Promise<string[]> {
    const [a, b] = [sizeOf(known), sizeOf(seen)]
    if (a === b) return []
    if (hint.proof && hint.since === a) return hint.proof
    const [from, to] = a < b ? [a, b] : [b, a]
    const proof = (await this.#proofs(channel, [from], to, attempt)).get(from)
    if (!proof) throw new HistoryError('bad_proof', known, seen)
    return proof
  }

  /** Fetches the proofs from several sizes to a larger one. */
  async #proofs(channel: Channel, sizes: bigint[], to: bigint, attempt: Attempt): Promise<Map<bigint, string[]>> {
    const proofs = new Map<bigint, string[]>()
    if (sizes.length === 0) return proofs
    const also = sizes.length > 1 ? `&also=${sizes.slice(1).join()}` : ''
    const reply = await this.send(`/node/consistency?from=${sizes[0]}&to=${to}${also}`, {}, attempt, channel)
    if (reply.status !== 200) throw later(reply)
    try {
      const found = objectOf(reply)
      const lists = [found.proof, ...(Array.isArray(found.also) ? found.also : [])]
      for (const [i, size] of sizes.entries()) proofs.set(size, parseProof(lists[i]))
    } catch {
      // What cannot be read is left out.
    }
    return proofs
  }

  /** The first history error is the answer to everything from then on. */
  #noted(error: unknown): unknown {
    if (!(error instanceof HistoryError)) return error
    this.#ended ??= error
    return this.#ended
  }

  /** Sends a request to a node of the service, and follows its redirects. */
  async send(path: string, request: Outgoing, { node, signal }: Attempt, channel = this.channel): Promise<Reply> {
    let url = new URL(node.origin + path)
    const { transport } = channel
    const prober = /^\/(gov|node)\//.test(url.pathname) ? undefined : transport.prober
    for (let i = 0; i <= redirectsMax; i++) {
      const reply = prober
        ? await exchangeWatched(transport, prober, url, request, signal)
        : await exchange(transport, url, request, signal)
      const next = redirectOf(reply, url)
      if (!next) return reply
      url = next
    }
    throw new Again(`more than ${redirectsMax} redirects`, { sent: false })
  }

  /** Gets something that the node may have to read from its ledger first. */
  async fetch(path: string, attempt: Attempt): Promise<Reply> {
    for (let waits = 0; ; waits++) {
      const reply = await this.send(path, {}, attempt)
      if (reply.status === 200) return reply
      const { code } = new RequestError(reply)
      if (isTransient(reply) || code === 'TransactionPendingOrUnknown') throw later(reply)
      if (reply.status !== 202) throw new RequestError(reply)
      if (waits === 8) throw later(reply)
      await backOff(waits, later(reply), attempt.signal)
    }
  }
}

const nameOf = (root: SignedRoot) => `${sizeOf(root)} ${root.root}`

function isConsistent(a: SignedRoot, b: SignedRoot, proof: string[]): boolean {
  try {
    checkConsistency(a, b, proof)
    return true
  } catch {
    return false
  }
}

// The wall clock also counts the time in which the machine sleeps. If it is set back, the check is due.
const isRecent = (at: number | undefined, age: number) => at !== undefined && at <= Date.now() && Date.now() - at < age

function objectOf(reply: Reply): Record<string, unknown> {
  try {
    return { ...reply.json<object>() }
  } catch (cause) {
    throw new ReceiptError('malformed', "the node's root or proof is not JSON", { cause })
  }
}

export const unreachable = (last: Again) =>
  last.cause instanceof IdentityError
    ? last.cause
    : new ConnectionError('unreachable', `the service cannot be used: ${last.message}`, { cause: last.cause })
