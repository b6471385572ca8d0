// One call: its retries, its commit and its receipt. docs/reference/call-protocol.md has the rules.
import { readBody } from './body.js'
import { type Bytes, bytesOf, hex, randomHex, sha256, unbase64, utf8 } from './bytes.js'
import { type CoseHeaders, coseSigner, type Sign, type Signer } from './cose.js'
import {
  CommitError,
  ConnectionError,
  HistoryError,
  parsing,
  ReceiptError,
  RequestError,
  SynodError,
} from './errors.js'
import { Deadline, isTransient, later, type Outgoing, Reply } from './http.js'
import { tagOf } from './json-body.js'
import { type Params, withParams } from './query.js'
import {
  checkCoseReceipt,
  checkExpected,
  type ExpectedClaims,
  parseCoseReceipt,
  type Receipt,
  type ReceiptOptions,
} from './receipt.js'
import { Again } from './retry.js'
import { parseProof, sizeOf } from './root.js'
import { type Attempt, type Hint, type Limits, type Session, unreachable } from './session.js'
import { parseTxID } from './txid.js'

export interface RequestOptions {
  /** Added to the path's query. */
  params?: Params
  headers?: Record<string, string>
  /** Signs this request, in place of the client's signer. */
  signer?: Signer
  coseHeaders?: CoseHeaders
}

export interface CallOptions extends RequestOptions, ExpectedClaims, Limits {
  /** 1 to 255 visible ASCII characters. The default is random. */
  idempotencyKey?: string
  /** Marks a repetition. Take it from an error's `retry`. */
  retrySince?: string
}

export interface Call extends CallOptions {
  /** The default is POST. */
  method?: string
  /** With the query, such as /app/log?id=1. */
  path: string
  /** What fetch accepts is sent as fetch sends it, and anything else as JSON. */
  body?: unknown
}

/** The response to a call. Whatever the call has read or written is committed. */
export class Result extends Reply {
  /** Of the write, or else of the state that was read. */
  readonly transactionId?: string
  readonly wrote: boolean
  /** The request had run before, and this is its first response. */
  readonly replayed: boolean

  constructor(
    reply: Reply,
    /** Verified. Undefined if the call wrote nothing. */
    readonly receipt?: Receipt,
  ) {
    super(reply.status, reply.headers, reply.body)
    this.transactionId = reply.headers.get(header.transaction) ?? undefined
    this.wrote = receipt !== undefined
    this.replayed = reply.headers.get('x-synod-replayed') === 'true'
  }
}

export interface Caller {
  session: Session
  token?: string | (() => string | Promise<string>)
  sign?: Sign
  /** Verifies a JSON receipt: only those carry the endorsements of an earlier identity. */
  verifyEarlier?(bytes: Bytes, options: ReceiptOptions): Promise<Receipt>
}

const header = {
  transaction: 'x-ms-ccf-transaction-id',
  status: 'x-synod-status',
  wrote: 'x-synod-wrote',
  receipt: 'x-synod-cose-receipt',
  proof: 'x-synod-consistency-proof',
}

/** Encodes and signs a request. It is done once, so that each attempt has the same payload. */
export async function prepare(
  caller: Caller,
  c: Call,
  signal?: AbortSignal,
): Promise<Required<Omit<Outgoing, 'body'>> & Outgoing> {
  if (!c.path.startsWith('/')) throw new TypeError(`path ${JSON.stringify(c.path)}: it must begin with /`)
  const method = (c.method ?? 'POST').toUpperCase()
  if (!/^[A-Z]+$/.test(method)) throw new TypeError(`method ${JSON.stringify(c.method)}: want letters`)
  const headers = Object.fromEntries(new Headers(c.headers))
  const [body, type] = await readBody(c.body, signal)
  if (body?.length && isRead(method) && caller.session.channel.transport.readsHaveNoBody) {
    throw new TypeError(`a browser cannot send a body with ${method}: use the query, or another method`)
  }
  const sign = c.signer ? await coseSigner(c.signer) : caller.sign
  if (sign) {
    return {
      method,
      headers: { ...headers, 'content-type': 'application/cose' },
      body: await sign(body ?? utf8(''), c.coseHeaders),
    }
  }
  if (c.coseHeaders) throw new TypeError('coseHeaders would not be sent: pass a signer too')
  // Only this type has the boundary, without which nobody can read the form.
  if (tagOf(c.body) === 'FormData') delete headers['content-type']
  return { method, headers: type ? { 'content-type': type, ...headers } : headers, body }
}

const isRead = (method: string) => method === 'GET' || method === 'HEAD'

/** Asks for the token at each attempt: it may have expired since the last. */
export async function authorization({ token }: Caller): Promise<Record<string, string>> {
  if (token === undefined) return {}
  const text = (typeof token === 'function' ? await token() : token).trim()
  if (!/^[!-~]+$/.test(text)) throw new TypeError('the token is empty, or has a character that is not visible ASCII')
  return { authorization: `Bearer ${text}` }
}

/** Returns the idempotency key that the caller has chosen, if any. */
function keyOf(c: Call, reads: boolean): string | undefined {
  if (!reads && /^\/(gov|node)\//.test(new URL(`https://node${c.path}`).pathname)) {
    throw new TypeError(`path ${c.path}: only writes to the application can be repeated safely`)
  }
  const key = c.idempotencyKey ?? new Headers(c.headers).get('idempotency-key') ?? undefined
  if (key !== undefined && !/^[!-~]{1,255}$/.test(key))
    throw new TypeError('idempotencyKey: want 1 to 255 visible ASCII characters')
  if (c.retrySince !== undefined && !/^\d+$/.test(c.retrySince))
    throw new TypeError("retrySince: take it from an error's retry")
  return key
}

/** Refuses claims that no receipt can have, before anything is written. */
function checkClaims({ claims, claimsDigest }: ExpectedClaims): void {
  if (claimsDigest === undefined) return
  if (!/^[0-9a-f]{64}$/i.test(claimsDigest)) throw new TypeError('claimsDigest: want 64 hex characters')
  if (claims !== undefined && hex(sha256(bytesOf(claims))) !== claimsDigest.toLowerCase()) {
    throw new TypeError('claimsDigest is not the SHA-256 of claims: pass one of them')
  }
}

export async function call(caller: Caller, c: Call): Promise<Result> {
  // One limit covers the reading of the body and all attempts.
  const deadline = new Deadline(c.timeout ?? caller.session.setup.timeout, c.signal)
  try {
    return await callUntil(deadline.signal, caller, c)
  } finally {
    deadline.release()
  }
}

async function callUntil(signal: AbortSignal, caller: Caller, c: Call): Promise<Result> {
  const { session } = caller
  checkClaims(c)
  const request = await prepare(caller, c, signal)
  const path = withParams(c.path, c.params)
  const reads = isRead(request.method)
  const chosen = keyOf(c, reads)
  const key = chosen ?? randomHex(16) // also for a read: the endpoint decides whether a request writes
  request.headers['idempotency-key'] = key
  const meansWrite = !reads || chosen !== undefined
  let first = c.retrySince // the size of the newest root when the request may first have run
  let done: { reply: Reply; since: bigint } | undefined

  const send = async (attempt: Attempt) => {
    const since = sizeOf(session.state.root)
    const headers: Record<string, string> = { ...(await authorization(caller)), ...request.headers }
    Object.assign(headers, { 'x-synod-wait': 'committed', 'x-synod-since': `${since}` })
    const before = first
    first ??= `${since}`
    // Also in the first attempt: the network could hold it back until the service has forgotten the key.
    headers['x-synod-retry'] = first
    try {
      const reply = await session.send(path, { ...request, headers }, attempt)
      checkFinal(reply, request.method, before !== undefined)
      if (meansWrite && before !== undefined) checkSettled(reply)
      return { reply, since }
    } catch (error) {
      if (error instanceof Again && error.details.sent === false) first = before
      throw error
    }
  }
  const giveUp = (last: Again) => {
    const options = { cause: last.cause }
    if (done)
      return new ReceiptError('unavailable', `the write is committed, but not verified: ${last.message}`, options)
    if (meansWrite && first)
      return new CommitError('unknown', `the request may or may not be committed: ${last.message}`, options)
    return unreachable(last)
  }

  let result: Result
  try {
    result = await session.retrying(
      { signal, timeout: Infinity },
      async attempt => {
        await (reads ? session.ready(attempt.signal) : session.readyToWrite(attempt))
        done ??= await send(attempt)
        const proven = new Result(done.reply, await receiptOf(caller, c, done.reply, done.since, attempt))
        // A key that the caller has chosen can have made its write at any time.
        if (!proven.replayed) checkNewer(proven, done.since)
        else if (chosen === undefined) checkNewer(proven, BigInt(first ?? 0))
        return proven
      },
      giveUp,
    )
  } catch (cause) {
    // A connection error would say that nothing has run.
    const error =
      meansWrite && first && cause instanceof ConnectionError ? giveUp(new Again(cause.message, { cause })) : cause
    const resumable = meansWrite || done !== undefined || error instanceof CommitError
    // A history error is shared by all calls.
    if (error instanceof SynodError && !(error instanceof HistoryError) && resumable && first) {
      error.retry = { idempotencyKey: key, retrySince: first }
    }
    throw error
  }
  if (result.status >= 400) throw new RequestError(result)
  if (!result.wrote && (c.claims !== undefined || c.claimsDigest !== undefined)) {
    throw new ReceiptError('claims', 'the request wrote nothing, so no receipt has the expected claims')
  }
  return result
}

const wrote = ({ headers }: Reply) => headers.has(header.status) && headers.get(header.wrote) !== 'nothing'

const transactionOf = ({ headers }: Reply) => parsing('the response', () => parseTxID(headers.get(header.transaction)))

/** Throws unless a response tells the outcome of its attempt. */
function checkFinal(reply: Reply, method: string, mayHaveRun: boolean): void {
  const status = reply.headers.get(header.status)
  const transaction = reply.headers.get(header.transaction) ? transactionOf(reply) : undefined
  const mayHaveWritten = reply.headers.get(header.wrote) !== 'nothing'
  if (status === 'Committed' && mayHaveWritten) return
  if (status !== null && status !== 'Committed') {
    const sent = mayHaveWritten && status !== 'Invalid'
    throw new Again(`transaction ${transaction?.text} is ${status.slice(0, 20)}`, { answered: true, sent })
  }
  const postponed = [202, 503].includes(reply.status) && reply.headers.has('retry-after')
  if (postponed || (isRead(method) && reply.status === 202)) throw later(reply, { sent: false })
  if (reply.status < 400) {
    const needsStatus = transaction !== undefined || (mayHaveWritten && !isRead(method) && method !== 'OPTIONS')
    if (status === null && needsStatus) {
      throw new ReceiptError('unavailable', 'the response does not say whether the request is committed')
    }
    return
  }
  const cause = new RequestError(reply)
  if (isTransient(reply) || cause.code === 'TransactionPendingOrUnknown') throw later(reply, { sent: mayHaveWritten })
  if (cause.code === 'IdempotencyKeyExpired') {
    if (!mayHaveRun) throw later(reply, { sent: false }) // the client's root was too old
    throw new CommitError('expired', 'the service no longer knows whether the request has run. Look at its state', {
      cause,
    })
  }
}

/** Throws if a node has refused a retry, perhaps for an expired token, without finding that its key is new. */
function checkSettled(reply: Reply): void {
  if (reply.status < 400 || wrote(reply)) return
  const cause = new RequestError(reply)
  const beforeHandler =
    !reply.headers.get(header.status) ||
    !reply.headers.get(header.transaction) ||
    [401, 429].includes(reply.status) ||
    ['IdempotencyKeyReused', 'IdempotencyKeyTooShort'].includes(cause.code)
  if (beforeHandler) {
    const message = `the request may or may not be committed. Its retry was refused: ${cause.message}`
    throw new CommitError('unknown', message, { cause })
  }
}

/** A true receipt of an older transaction proves nothing about a request that was sent at the size `since`. */
function checkNewer(result: Result, since: bigint): void {
  if (result.wrote && transactionOf(result).seqno <= since) {
    throw new ReceiptError(
      'transaction',
      `transaction ${result.transactionId} was committed before the request was sent`,
    )
  }
}

/** Returns the consistency proof in a response. One that cannot be read counts as missing, and is fetched. */
function proofOf({ headers }: Reply): string[] | undefined {
  try {
    return parseProof(hex(unbase64(headers.get(header.proof))).match(/.{1,64}/g))
  } catch {
    return undefined
  }
}

async function receiptOf(caller: Caller, c: Call, reply: Reply, since: bigint, attempt: Attempt) {
  const { headers } = reply
  if (!wrote(reply)) {
    if (headers.has(header.status) && headers.get(header.transaction)) caller.session.sawView(transactionOf(reply).view)
    return undefined
  }
  const encoded = headers.get(header.receipt)
  const receipt = encoded ? parsing(header.receipt, () => unbase64(encoded)) : undefined
  // The proof belongs to the receipt in the header, not to one that is fetched.
  const hint = { since, proof: receipt && proofOf(reply) }
  try {
    return await verifiedReceipt(caller, transactionOf(reply).text, c, attempt, receipt, hint)
  } catch (cause) {
    if (!(cause instanceof RequestError)) throw cause
    throw new ReceiptError('unavailable', `the write has no receipt: ${cause.message}`, { cause })
  }
}

/** Verifies the receipt of a transaction, and its place in the known history. It fetches the receipt if none is given. */
export async function verifiedReceipt(
  { session, verifyEarlier }: Caller,
  transactionId: string,
  { claims, claimsDigest }: ExpectedClaims,
  attempt: Attempt,
  given?: Bytes,
  hint: Hint = { since: 0n },
): Promise<Receipt> {
  const bytes = given ?? (await session.fetch(`/node/receipt/cose?transaction_id=${transactionId}`, attempt)).body
  const parsed = parseCoseReceipt(bytes)
  const { kid, id } = parsed.signature
  if (kid !== session.channel.certificate.key.fingerprint) {
    // A browser can reach a recovered service without any failure before. The trust check decides about its key.
    session.sawView(id.view)
    await session.ready(attempt.signal)
  }
  const { channel } = session
  const options = { serviceCertificate: channel.certificate, transactionId, claims, claimsDigest }
  if (verifyEarlier && kid !== channel.certificate.key.fingerprint && id.seqno < sizeOf(session.state.root)) {
    const { body } = await session.fetch(`/node/receipt?transaction_id=${transactionId}`, attempt)
    const receipt = await verifyEarlier(body, options)
    checkExpected(parsed.leaves, { transactionId: receipt.transactionId, claimsDigest: receipt.claimsDigest })
    // No trusted key has signed the old root. The proof that the current ledger extends it does as much.
    await session.checkPrefix(parsed.root, attempt)
    return receipt
  }
  const receipt = await checkCoseReceipt(parsed, options)
  await session.accept(channel, receipt.root, hint, attempt)
  return receipt
}
