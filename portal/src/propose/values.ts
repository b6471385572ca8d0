// What people type into the form of an action, and its conversion to arguments.
import { refusePrivateKeys } from '../crypto/private'

// Entry is one line of the data of a member or user.
export interface Entry {
  name: string
  kind: 'text' | 'number' | 'yes' | 'json'
  value: string
}

export type Value = string | boolean | Entry[]
export type Values = Record<string, Value | undefined>

// Prefilled has the first values of forms, by the names of their actions.
export type Prefilled = Record<string, Values>

// Reader converts the values of a form. It collects what is wrong, so that all fields can show it at once.
export class Reader {
  errors: Record<string, string> = {}
  constructor(private values: Values) {}

  // optional returns undefined for an empty field, and for one that convert refuses.
  optional<T>(field: string, convert: (text: string) => T): T | undefined {
    const text = String(this.values[field] ?? '')
    return text.trim() ? this.attempt(field, () => convert(text), text) : undefined
  }

  required<T>(field: string, convert: (text: string) => T): T | undefined {
    if (!String(this.values[field] ?? '').trim()) this.errors[field] = 'Required.'
    return this.optional(field, convert)
  }

  text = (field: string) => this.required(field, s => s.trim())
  checked = (field: string) => this.values[field] === true

  // whole reads a whole number in a range. With a unit, the field counts in multiples of it.
  whole = (field: string, least: number, most: number, unit = 1) =>
    this.required(field, s => {
      const n = numberIn(s)
      if (n < least || n > most || (unit === 1 && !Number.isInteger(n)))
        throw new Error(`Use a ${unit === 1 ? 'whole ' : ''}number from ${least} to ${most}.`)
      return Math.round(n * unit)
    })

  data = (field: string) => this.attempt(field, () => dataOf((this.values[field] ?? []) as Entry[]))

  // attempt notes what convert throws as the error of a field.
  attempt<T>(field: string, convert: () => T, text?: string): T | undefined {
    try {
      const value = convert()
      refusePrivateKeys(text ?? JSON.stringify(value))
      return value
    } catch (e) {
      this.errors[field] = (e as Error).message
    }
  }
}

export function numberIn(text: string): number {
  if (!/^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(text.trim())) throw new Error('Not a number. Write it like 1200 or 0.5.')
  return exact(Number(text))
}

// exact refuses what JavaScript would round: a member would sign another number.
function exact(n: number): number {
  if (Math.abs(n) > Number.MAX_SAFE_INTEGER) throw new Error('A number is too large to stay exact. Write it as text.')
  return n
}

export function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text, (_, v) => (typeof v === 'number' ? exact(v) : v))
  } catch (e) {
    throw e instanceof SyntaxError ? new Error(`Not JSON: ${e.message}.`) : e
  }
}

const converters = { text: (s: string) => s, number: numberIn, yes: (s: string) => s === 'true', json: jsonIn }

function dataOf(entries: Entry[]): Record<string, unknown> {
  const data = new Map<string, unknown>()
  for (const { name, kind, value } of entries) {
    if (!name && !value) continue
    if (!name.trim()) throw new Error('A value has no name. Name it, or remove its line.')
    if (data.has(name)) throw new Error(`Two lines have the name “${name}”. Remove one.`)
    try {
      data.set(name, converters[kind](value))
    } catch (e) {
      throw new Error(`${name}: ${(e as Error).message}`)
    }
  }
  return Object.fromEntries(data)
}

// entriesOf is the reverse of dataOf.
export const entriesOf = (data: unknown): Entry[] =>
  Object.entries(data && typeof data === 'object' ? data : {}).map(([name, v]) => {
    if (typeof v === 'string' && !/[\r\n]/.test(v)) return { name, kind: 'text', value: v } // a field has one line
    const kind = typeof v === 'number' ? 'number' : typeof v === 'boolean' ? 'yes' : 'json'
    return { name, kind, value: JSON.stringify(v) }
  })
