// Headers of the Fetch standard. The package headers-polyfill splits cookies at commas, and accepts line breaks.
import { install } from './lib/install'

function nameOf(name: string): string {
  if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name)) throw new TypeError(`"${name}" is no name of a header`)
  return String(name).toLowerCase()
}

function normalised(value: string): string {
  const text = String(value).replace(/^[ \t\r\n]+|(?<![ \t\r\n])[ \t\r\n]+$/g, '')
  if (/[\0\r\n]/.test(text)) throw new TypeError('the value of a header has a line break or a zero')
  return text
}

class Headers {
  readonly #fields = new Map<string, string[]>()

  constructor(init?: Iterable<string[]> | Record<string, string>) {
    if (init === undefined) return
    for (const pair of Symbol.iterator in init ? init : Object.entries(init)) {
      const parts = typeof pair === 'string' ? [] : [...pair]
      if (parts.length !== 2) throw new TypeError('a header needs a name and a value')
      this.append(parts[0], parts[1])
    }
  }

  get [Symbol.toStringTag](): string {
    return 'Headers'
  }

  append(name: string, value: string): void {
    this.#fields.set(nameOf(name), [...(this.#fields.get(nameOf(name)) ?? []), normalised(value)])
  }

  set(name: string, value: string): void {
    this.#fields.set(nameOf(name), [normalised(value)])
  }

  delete(name: string): void {
    this.#fields.delete(nameOf(name))
  }

  has(name: string): boolean {
    return this.#fields.has(nameOf(name))
  }

  get(name: string): string | null {
    return this.#fields.get(nameOf(name))?.join(', ') ?? null
  }

  getSetCookie(): string[] {
    return [...(this.#fields.get('set-cookie') ?? [])]
  }

  forEach(visit: (value: string, name: string, headers: Headers) => void, self?: unknown): void {
    for (const [name, value] of this) visit.call(self, value, name, this)
  }

  *entries(): IterableIterator<[string, string]> {
    for (const name of [...this.#fields.keys()].sort()) {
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
