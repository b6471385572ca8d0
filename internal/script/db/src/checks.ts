// Checks of what applications pass in. Plain JavaScript has no compiler that would do them.
import { Invalid } from './errors'

const DEPTH_MAX = 100

/** Describes a value without its content. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value)
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (typeof value !== 'object') return `a ${typeof value}`
  return `an instance of ${Object.getPrototypeOf(value)?.constructor?.name ?? 'Object'}`
}

export function checkObject(what: string, value: unknown): asserts value is object {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new TypeError(`${what} needs an object, not ${kindOf(value)}.`)
  }
}

export function checkOptions(what: string, options: unknown, known: string[]): void {
  checkObject(what, options)
  for (const name in options) {
    if (!known.includes(name)) throw new TypeError(`${what} has no option "${name}". Use ${known.join(', ')}.`)
  }
}

export function checkType(what: string, value: unknown, type: 'function' | 'boolean'): void {
  if (typeof value !== type) throw new TypeError(`${what} must be a ${type}, not ${kindOf(value)}.`)
}

/** Returns JSON from which the same value is read back, except for properties that are undefined. */
export function exactJSON(value: unknown): string {
  const usual = ccf.rows1.json(value)
  if (usual !== undefined) return usual
  checkJSON(value, 0)
  return JSON.stringify(value)
}

function checkJSON(value: unknown, depth: number, fieldName?: string): void {
  if (typeof value !== 'object' || value === null) {
    if (typeof value === 'string' || Number.isFinite(value) || typeof value === 'boolean' || value === null) return
    throw notJSON(value, fieldName)
  }
  if (depth === DEPTH_MAX) throw new Invalid(`A value contains itself, or has more than ${DEPTH_MAX} levels.`)
  if (Array.isArray(value)) {
    for (const item of value) checkJSON(item, depth + 1, fieldName)
    return
  }
  if (!isPlain(value)) throw notJSON(value, fieldName)
  for (const name in value) {
    const field = value[name]
    if (field !== undefined) checkJSON(field, depth + 1, name)
  }
}

function notJSON(value: unknown, fieldName = ''): Invalid {
  // A field's name can be a caller's or stored text, and callers get this message.
  const place = /^[A-Za-z_$][\w$]{0,39}$/.test(fieldName) ? ` in the field "${fieldName}"` : ''
  const isNumber = typeof value === 'number'
  const advice = isNumber ? 'Check how it was computed, or store null.' : 'Convert it to a text or a number.'
  return new Invalid(`Only JSON can be stored, and ${kindOf(value)}${place} is not JSON. ${advice}`)
}

function isPlain(value: object): value is Record<string, unknown> {
  const prototype = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}

/**
 * Refuses further arguments, such as the options of Deno KV or the parts of a key, which would be
 * ignored. Those of an array's method pass, so that `keys.map(table.get)` works.
 */
export function unary<Argument, Result>(method: (argument: Argument) => Result): (argument?: Argument) => Result {
  return (argument, second?: unknown, third?: unknown) => {
    if (second !== undefined && !Array.isArray(third)) {
      throw new TypeError('This method takes one argument: a row, a whole key such as [a, b], or all options.')
    }
    return method(argument as Argument)
  }
}
