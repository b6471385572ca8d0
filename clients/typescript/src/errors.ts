// One error for each stage of a call.
import type { Reply } from './reply.js'
import type { Fork, SignedRoot } from './root-types.js'

export type Stage = 'connection' | 'identity' | 'evidence' | 'request' | 'commit' | 'receipt' | 'history'

export abstract class SynodError<Kind extends string = string> extends Error {
  abstract readonly stage: Stage
  /** Set if the request may have run. To learn its outcome, repeat it with these options. */
  retry?: { idempotencyKey: string; retrySince: string }

  constructor(
    /** A short code for the cause. */
    readonly kind: Kind,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options)
  }

  /** For JSON.stringify, which would lose the message. */
  toJSON(): Record<string, unknown> {
    return { ...(this as object), message: this.message }
  }
}

/** No node could be used. The request did not run. */
export class ConnectionError extends SynodError<'unreachable' | 'unsupported' | 'too_large' | 'closed'> {
  override readonly name = 'ConnectionError'
  readonly stage = 'connection'
}

/** The service is not the trusted one, or the saved state cannot be used. */
export class IdentityError extends SynodError {
  override readonly name = 'IdentityError'
  readonly stage = 'identity'
}

/** The hardware evidence is invalid, or the policy refuses it. */
export class EvidenceError extends SynodError {
  override readonly name = 'EvidenceError'
  readonly stage = 'evidence'
}

/** The service responded with an error. */
export class RequestError extends SynodError {
  override readonly name = 'RequestError'
  readonly stage = 'request'
  readonly status: number
  readonly code: string
  readonly details: unknown[]

  constructor(readonly response: Reply) {
    const { code, message, details } = describe(response)
    super(code, message)
    this.status = response.status
    this.code = code
    this.details = Array.isArray(details) ? details : []
  }
}

function describe(response: Reply): { code: string; message: string; details?: unknown } {
  try {
    const { code, message, details } = response.json<{ error: Record<string, unknown> }>().error
    if (typeof code === 'string' && code) return { code, message: String(message), details }
  } catch {
    // An application can choose another format.
  }
  return { code: `HTTP ${response.status}`, message: response.text().slice(0, 200) || `status ${response.status}` }
}

/** The request may or may not be committed. */
export class CommitError extends SynodError<'unknown' | 'expired'> {
  override readonly name = 'CommitError'
  readonly stage = 'commit'

  get idempotencyKey(): string | undefined {
    return this.retry?.idempotencyKey
  }
}

export type ReceiptFault =
  | 'malformed'
  | 'bad_signature'
  | 'wrong_node'
  | 'wrong_service'
  | 'no_certificate'
  | 'claims'
  | 'transaction'
  | 'consistent'
  | 'unavailable'

/** A receipt, a signed root or a fork file does not prove what it should. */
export class ReceiptError extends SynodError<ReceiptFault> {
  override readonly name = 'ReceiptError'
  readonly stage = 'receipt'
}

const histories = {
  rollback: 'the service has lost transactions that it had committed',
  fork: 'the service has signed two different histories',
  bad_proof: 'the service gave a wrong proof that its history is unchanged',
}

/** The service's ledger does not extend the root that the client knows. */
export class HistoryError extends SynodError<keyof typeof histories> {
  override readonly name = 'HistoryError'
  readonly stage = 'history'

  constructor(
    kind: keyof typeof histories,
    readonly known: SignedRoot,
    readonly seen: SignedRoot,
    /** For a fork: save it as JSON. Anybody can verify it with the service certificate. */
    readonly fork?: Fork,
  ) {
    const roots = `known root ${known.transaction_id}, seen root ${seen.transaction_id}`
    super(kind, `${histories[kind]} (${roots}). Keep your state, and tell the members`)
  }
}

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error))

/** Runs a parser. Whatever it throws means that the input is malformed. */
export function parsing<T>(what: string, parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw new ReceiptError('malformed', `${what} is malformed: ${messageOf(cause)}`, { cause })
  }
}
