// Headers of the Fetch standard. The package headers-polyfill splits cookies at commas, and accepts line breaks.
import { install } from './lib/install'
import { token } from './lib/mime'

function nameOf(name: string): string {
  if (name === 'content-type' || name === 'Content-Type') return 'content-type' // nearly every response has it
  if (!token.test(name)) throw new TypeError(`"${name}" is no name of a header`)
  return String(name).toLowerCase()
}

export function normalised(value: string): string {
  let text = String(value)
  // trim is much faster than the expression, and finds all that it finds.
  if (text.trim() !== text) text = text.replace(/^[ \t\r\n]+|(?<![ \t\r\n])[ \t\r\n]+$/g, '')
  if (text.includes('\n') || text.includes('\r') || text.includes('\0')) {
    throw new TypeError('the value of a header has a line break or a zero')
  }
  return text
}

// Fields has the values by lower-case name. Only set-cookie has a list, and no list is ever changed.
export type Fields = Record<string, string | string[]>

// These name the methods that convert from and to the headers of an endpoint.
export const fromFields = Symbol()
export const toFields = Symbol()

export class Headers {
  readonly #fields: Fields = Object.create(null)

  constructor(init?: Iterable<string[]> | Record<string, string>) {
    if (init === undefined) return
    if (!(Symbol.iterator in init)) {
      for (const name of Object.keys(init)) this.append(name, init[name])
    } else if (#fields in init && new.target === Headers && Object.getPrototypeOf(init) === Headers.prototype) {
      this.#copy(init.#fields)
    } else {
      for (const pair of init) this.#appendPair(pair)
    }
  }

  // This is the constructor without its check of names, which the node has made.
  static [fromFields](fields: Record<string, string> = {}): Headers {
    if (Symbol.iterator in fields) return new Headers(fields)
    const headers = new Headers()
    for (const name of Object.keys(fields)) headers.#add(name.toLowerCase(), fields[name])
    return headers
  }

  #copy(fields: Fields): void {
    for (const key of Object.keys(fields)) {
      const value = fields[key]
      // After an empty value was appended, the text ends with a space.
      this.#fields[key] = typeof value === 'string' ? normalised(value) : value
    }
  }

  #appendPair(pair: string[]): void {
    const parts = typeof pair === 'string' ? [] : [...pair]
    if (parts.length !== 2) throw new TypeError('a header needs a name and a value')
    this.append(parts[0], parts[1])
  }

  get [Symbol.toStringTag](): string {
    return 'Headers'
  }

  append(name: string, value: string): void {
    this.#add(nameOf(name), value)
  }

  #add(key: string, value: string): void {
    const text = normalised(value)
    const fields = this.#fields
    if (fields[key] === undefined) fields[key] = text
    else if (key === 'set-cookie') fields[key] = [...this.getSetCookie(), text]
    else fields[key] += (key === 'cookie' ? '; ' : ', ') + text
  }

  set(name: string, value: string): void {
    this.#fields[nameOf(name)] = normalised(value)
  }

  delete(name: string): void {
    delete this.#fields[nameOf(name)]
  }

  has(name: string): boolean {
    return nameOf(name) in this.#fields
  }

  get(name: string): string | null {
    const value = this.#fields[nameOf(name)]
    return Array.isArray(value) ? value.join(', ') : (value ?? null)
  }

  getSetCookie(): string[] {
    return [this.#fields['set-cookie'] ?? []].flat()
  }

  [toFields](): Fields {
    const record = { ...this.#fields }
    if ('set-cookie' in record) record['set-cookie'] = this.getSetCookie()
    return record
  }

  forEach(visit: (value: string, name: string, headers: Headers) => void, self?: unknown): void {
    for (const [name, value] of this) visit.call(self, value, name, this)
  }

  *entries(): IterableIterator<[string, string]> {
    for (const name of Object.keys(this.#fields).sort()) {
      const values = name === 'set-cookie' ? this.getSetCookie() : [this.get(name)]
      for (const value of values) if (value !== null) yield [name, value]
    }
  }

  *keys(): IterableIterator<string> {
    for (const [name] of this) yield name
  }

  *values(): IterableIterator<string> {
    for (const [, value] of this) yield value
  }

  [Symbol.iterator](): IterableIterator<[string, string]> {
    return this.entries()
  }
}

install({ Headers })
