// Reads and checks what people send.
import { badRequest, type Call } from 'kit/app'
import type { Policy } from './model'

type Fields = Record<string, unknown>

const minute = 60_000
const textMax = 2000
const daysAheadMax = 30

/** The body's fields. An unknown one is refused: a misspelt `not_before` must not mean "now". */
export function fields(call: Call, ...known: string[]): Fields {
  const body = call.json()
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    throw badRequest(`The body must be a JSON object with the fields ${known.join(', ')}.`)
  }
  const unknown = Object.keys(body).find(name => !known.includes(name))
  if (unknown !== undefined) {
    throw badRequest(`The field ${JSON.stringify(unknown.slice(0, 40))} is unknown. Use ${known.join(', ')}.`)
  }
  return body as Fields
}

/** One line in which every character is visible: approvers must see all that they approve. */
export function line(body: Fields, name: string): string {
  const value = body[name] ?? ''
  if (typeof value !== 'string') throw badRequest(`"${name}" must be a text.`)
  const text = value.trim()
  if (text.length > textMax) {
    throw badRequest(`"${name}" has ${text.length} characters. The limit is ${textMax}: name a file by its digest.`)
  }
  const hidden = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u.exec(text)
  if (hidden !== null) {
    const code = hidden[0].codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')
    throw badRequest(`"${name}" has the invisible character U+${code} at position ${hidden.index + 1}. Remove it.`)
  }
  return text
}

export function requiredLine(body: Fields, name: string): string {
  const text = line(body, name)
  if (text === '') throw badRequest(`"${name}" is missing or empty.`)
  return text
}

/** A time in UTC, in whole seconds: 2030-01-31T09:00:00Z. */
export const timeText = (ms: number) => `${new Date(ms).toISOString().slice(0, 19)}Z`

function time(body: Fields, name: string): number | undefined {
  const text = line(body, name)
  if (text === '') return undefined
  const local = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d)$/.exec(text)?.[1]
  const ms = Date.parse(text)
  // Date.parse turns 30 February into a day of March.
  if (local === undefined || Number.isNaN(ms) || timeText(Date.parse(`${local}Z`)) !== `${local}Z`) {
    throw badRequest(`"${name}" is ${JSON.stringify(text)}. Write a time with its zone, such as 2030-01-31T09:00:00Z.`)
  }
  return Math.floor(ms / 1000) * 1000
}

/**
 * The time in which the change may be made: by default from now, for as long as the policy allows.
 * It is fixed before anybody approves, so a node with a wrong clock cannot move it later.
 */
export function timeWindow(body: Fields, policy: Policy): { not_before: string; not_after: string } {
  const now = Math.floor(Date.now() / 1000) * 1000
  const longest = policy.max_window_minutes * minute
  const start = time(body, 'not_before') ?? now
  const end = time(body, 'not_after') ?? start + longest
  if (start > now + daysAheadMax * 24 * 60 * minute) {
    throw badRequest(`The window starts at ${timeText(start)}. Ask at most ${daysAheadMax} days ahead.`)
  }
  if (end <= Math.max(start, now)) {
    throw badRequest(`The window ends at ${timeText(end)}. It must end in the future, and after it starts.`)
  }
  if (end - start > longest) {
    throw badRequest(
      `The window has ${Math.ceil((end - start) / minute)} minutes. ` +
        `The policy of ${policy.system} allows ${policy.max_window_minutes}.`,
    )
  }
  return { not_before: timeText(start), not_after: timeText(end) }
}
