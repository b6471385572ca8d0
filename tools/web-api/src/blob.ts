// Blob, File and FormData, in memory.
import './streams'
import './text'
import { type Bytes, concat, copyOf, isBinary } from './lib/bytes'
import { install } from './lib/install'

const contents = new WeakMap<Blob, Bytes>()

// contentOf returns the bytes of a blob without a promise, for constructors.
export const contentOf = (blob: Blob): Bytes => contents.get(blob) as Bytes

const wellFormed = (value: unknown): string => `${value}`.toWellFormed()

// positionOf rounds as Web IDL does: a half goes to the even number.
function positionOf(n?: number): number | undefined {
  if (n === undefined) return undefined
  return Math.abs(n % 1) === 0.5 ? 2 * Math.round(n / 2) : Math.round(n)
}

export class Blob {
  readonly #type: string

  constructor(parts: Iterable<unknown> = [], options?: BlobPropertyBag) {
    const { type = '', endings = 'transparent' } = options ?? {}
    if (typeof parts !== 'object') throw new TypeError('the parts of a blob must be in an array')
    if (endings !== 'transparent' && endings !== 'native') {
      throw new TypeError(`the option endings is "${endings}": use transparent or native`)
    }
    function bytesOf(part: unknown): Uint8Array {
      if (part instanceof Blob) return contentOf(part)
      if (isBinary(part)) return copyOf(part)
      return new TextEncoder().encode(endings === 'native' ? `${part}`.replace(/\r\n?/g, '\n') : `${part}`)
    }
    contents.set(this, concat([...parts].map(bytesOf)))
    this.#type = /^[ -~]*$/.test(type) ? String(type).toLowerCase() : ''
  }

  get type(): string {
    return this.#type
  }

  get size(): number {
    return contentOf(this).length
  }

  get [Symbol.toStringTag](): string {
    return this instanceof File ? 'File' : 'Blob'
  }

  slice(start?: number, end?: number, type?: string): Blob {
    return new Blob([contentOf(this).subarray(positionOf(start), positionOf(end))], { type })
  }

  async bytes(): Promise<Bytes> {
    return contentOf(this).slice()
  }

  async arrayBuffer(): Promise<ArrayBuffer> {
    return contentOf(this).slice().buffer
  }

  async text(): Promise<string> {
    return new TextDecoder().decode(contentOf(this))
  }

  stream(): ReadableStream<Uint8Array> {
    return new ReadableStream({
      start: stream => {
        if (this.size) stream.enqueue(contentOf(this).slice())
        stream.close()
      },
    })
  }
}

export class File extends Blob {
  readonly #name: string
  readonly #lastModified: number

  constructor(...given: [parts: Iterable<unknown>, name: string, options?: FilePropertyBag]) {
    const [parts, name, options] = given
    if (given.length < 2) throw new TypeError('a file needs its parts and a name')
    super(parts, options)
    const { lastModified = Date.now() } = options ?? {}
    this.#name = wellFormed(name)
    this.#lastModified = Math.trunc(lastModified) || 0
  }

  get name(): string {
    return this.#name
  }

  get lastModified(): number {
    return this.#lastModified
  }
}

type Entry = [name: string, value: string | File]
type Given = [name: string, value: unknown, filename?: string]

function fileOf(blob: Blob, filename?: string): File {
  if (blob instanceof File && filename === undefined) return blob
  const { type, lastModified } = blob as File
  return new File([blob], filename === undefined ? 'blob' : filename, { type, lastModified })
}

function entryOf(given: Given): Entry {
  const [name, value, filename] = given
  if (given.length < 2) throw new TypeError('an entry of a form needs a name and a value')
  if (value instanceof Blob) return [wellFormed(name), fileOf(value, filename)]
  if (filename !== undefined) throw new TypeError('only a Blob can have a filename')
  return [wellFormed(name), wellFormed(value)]
}

export class FormData {
  #entries: Entry[] = []

  constructor(form?: unknown) {
    if (form !== undefined) throw new TypeError('FormData takes no argument: add the entries with append')
  }

  get [Symbol.toStringTag](): string {
    return 'FormData'
  }

  append(...given: Given): void {
    this.#entries.push(entryOf(given))
  }

  set(...given: Given): void {
    const entry = entryOf(given)
    const first = this.#entries.findIndex(([name]) => name === entry[0])
    this.delete(entry[0])
    this.#entries.splice(first < 0 ? this.#entries.length : first, 0, entry)
  }

  delete(name: string): void {
    const unwanted = wellFormed(name)
    this.#entries = this.#entries.filter(([n]) => n !== unwanted)
  }

  getAll(name: string): Entry[1][] {
    const wanted = wellFormed(name)
    return this.#entries.filter(([n]) => n === wanted).map(([, value]) => value)
  }

  get(name: string): Entry[1] | null {
    return this.getAll(name)[0] ?? null
  }

  has(name: string): boolean {
    return this.getAll(name).length > 0
  }

  forEach(visit: (value: Entry[1], name: string, form: FormData) => void, self?: unknown): void {
    for (const [name, value] of this) visit.call(self, value, name, this)
  }

  // An iterator sees the changes that are made while it runs.
  *entries(): IterableIterator<Entry> {
    for (let i = 0; i < this.#entries.length; i++) yield [...this.#entries[i]]
  }

  *keys(): IterableIterator<string> {
    for (const [name] of this) yield name
  }

  *values(): IterableIterator<Entry[1]> {
    for (const [, value] of this) yield value
  }

  [Symbol.iterator](): IterableIterator<Entry> {
    return this.entries()
  }
}

install({ Blob, File, FormData })
