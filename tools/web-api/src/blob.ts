// Blob, File and FormData, in memory.
import './streams'
import './text'
import { type Bytes, concat, copyOf, isBinary } from './lib/bytes'
import { install } from './lib/install'

const contents = new WeakMap<Blob, Bytes>()

// contentOf returns the bytes of a blob without a promise, for constructors.
export const contentOf = (blob: Blob): Bytes => contents.get(blob) as Bytes

export class Blob {
  readonly type: string

  constructor(parts: Iterable<unknown> = [], { type = '' }: BlobPropertyBag = {}) {
    const bytesOf = (part: unknown): Uint8Array =>
      part instanceof Blob ? contentOf(part) : isBinary(part) ? copyOf(part) : new TextEncoder().encode(String(part))
    contents.set(this, concat(Array.from(parts, bytesOf)))
    this.type = /^[ -~]*$/.test(type) ? String(type).toLowerCase() : ''
  }

  get size(): number {
    return contentOf(this).length
  }

  get [Symbol.toStringTag](): string {
    return this instanceof File ? 'File' : 'Blob'
  }

  slice(start?: number, end?: number, type?: string): Blob {
    return new Blob([contentOf(this).subarray(start, end)], { type })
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
  readonly name: string
  readonly lastModified: number

  constructor(parts: Iterable<unknown>, name: string, options: FilePropertyBag = {}) {
    super(parts, options)
    this.name = String(name)
    this.lastModified = options.lastModified ?? Date.now()
  }
}

type Entry = [name: string, value: string | File]

function entryOf(name: string, value: unknown, filename?: string): Entry {
  if (!(value instanceof Blob)) return [String(name), String(value)]
  if (value instanceof File && filename === undefined) return [String(name), value]
  return [String(name), new File([value], filename ?? 'blob', { type: value.type })]
}

export class FormData {
  #entries: Entry[] = []

  get [Symbol.toStringTag](): string {
    return 'FormData'
  }

  append(name: string, value: unknown, filename?: string): void {
    this.#entries.push(entryOf(name, value, filename))
  }

  set(name: string, value: unknown, filename?: string): void {
    const first = this.#entries.findIndex(([n]) => n === String(name))
    this.delete(name)
    this.#entries.splice(first < 0 ? this.#entries.length : first, 0, entryOf(name, value, filename))
  }

  delete(name: string): void {
    this.#entries = this.#entries.filter(([n]) => n !== String(name))
  }

  getAll(name: string): Entry[1][] {
    return this.#entries.filter(([n]) => n === String(name)).map(([, value]) => value)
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

  entries(): IterableIterator<Entry> {
    return this.#entries.map((entry): Entry => [...entry]).values()
  }

  keys(): IterableIterator<string> {
    return this.#entries.map(([name]) => name).values()
  }

  values(): IterableIterator<Entry[1]> {
    return this.#entries.map(([, value]) => value).values()
  }

  [Symbol.iterator](): IterableIterator<Entry> {
    return this.entries()
  }
}

install({ Blob, File, FormData })
