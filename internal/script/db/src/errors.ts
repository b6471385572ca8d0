// Callers may get these messages. So they have no stored value, and no table's name, which can be private.
import type { Reply } from 'synod:db'

export abstract class DbError extends Error {
  abstract readonly status: number
  abstract readonly code: string
}

export class Invalid extends DbError {
  name = 'Invalid'
  status = 400
  code = 'InvalidInput'
}

export class StaleCursor extends Invalid {
  name = 'StaleCursor'
  code = 'StaleCursor'

  constructor() {
    super('The cursor is of another index or sum, or of one that has changed since. Begin again at the first page.')
  }
}

export class Conflict extends DbError {
  name = 'Conflict'
  status = 409
  code = 'Conflict'
}

export class NewerRow extends DbError {
  name = 'NewerRow'
  status = 500
  code = 'NewerRow'
}

export class NotReady extends DbError {
  name = 'NotReady'
  status = 503
  code = 'NotReady'
}

export function refuseNewer(stored: number, known: number): void {
  if (stored > known) {
    throw new NewerRow(`The data has version ${stored}, and this code knows version ${known}. Deploy the newer code.`)
  }
}

export function foreignWrite(): Error {
  return new Error("A row was changed without synod:db. Rename all of its table's indexes and sums to rebuild them.")
}

export function errorReply(statusCode: number, code: string, message: string): Reply {
  return { statusCode, body: { error: { code, message } } }
}

export function replyTo(error: unknown): Reply {
  if (!(error instanceof DbError)) throw error
  const reply = errorReply(error.status, error.code, error.message)
  if (error instanceof NotReady) reply.headers = { 'retry-after': '1' }
  return reply
}
