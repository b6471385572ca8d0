// The body of a Request or a Response. It stays bytes until somebody asks for its stream.
import '../url'
import { Blob, contentOf, FormData } from '../blob'
import { type Bytes, concat, copyOf, isBinary } from './bytes'
import { encodeForm, parseForm } from './form'

type Stream = ReadableStream<Uint8Array>

// extract returns the content of what a constructor got, and the content type that follows from it.
function extract(source: unknown): [Bytes | Stream | null, string?] {
  if (source === undefined || source === null) return [null]
  if (source instanceof ReadableStream) return [source]
  if (isBinary(source)) return [copyOf(source)]
  if (source instanceof FormData) return extract(encodeForm(source))
  if (source instanceof Blob) return [contentOf(source), source.type]
  const type = source instanceof URLSearchParams ? 'application/x-www-form-urlencoded' : 'text/plain'
  return [new TextEncoder().encode(String(source)), `${type};charset=UTF-8`]
}

export class Body {
  readonly headers: Headers
  #content: Bytes | Stream | null
  #used = false

  constructor(source: unknown, headers?: HeadersInit) {
    const [content, type] = extract(source)
    this.#content = content
    this.headers = new Headers(headers)
    if (type && !this.headers.has('content-type')) this.headers.set('content-type', type)
  }

  get bodyUsed(): boolean {
    return this.#used || (this.#content instanceof ReadableStream && this.#content.locked)
  }

  get body(): Stream | null {
    if (this.#content instanceof Uint8Array) this.#content = new Blob([this.#content]).stream()
    return this.#content
  }

  // share returns the content for a clone.
  protected share(): Bytes | Stream | null {
    if (this.bodyUsed) throw new TypeError('the body has already been read')
    if (!(this.#content instanceof ReadableStream)) return this.#content
    const [own, other] = this.#content.tee()
    this.#content = own
    return other
  }

  async bytes(): Promise<Bytes> {
    if (this.bodyUsed) throw new TypeError('the body has already been read')
    if (this.#content === null) return new Uint8Array()
    this.#used = true
    if (this.#content instanceof Uint8Array) return this.#content.slice()
    const chunks: Uint8Array[] = []
    const reader = this.#content.getReader()
    for (let next = await reader.read(); !next.done; next = await reader.read()) chunks.push(copyOf(next.value))
    return concat(chunks)
  }

  async arrayBuffer(): Promise<ArrayBuffer> {
    return (await this.bytes()).buffer
  }

  async text(): Promise<string> {
    return new TextDecoder().decode(await this.bytes())
  }

  async json(): Promise<unknown> {
    return JSON.parse(await this.text())
  }

  async blob(): Promise<Blob> {
    return new Blob([await this.bytes()], { type: this.headers.get('content-type') ?? '' })
  }

  async formData(): Promise<FormData> {
    return parseForm(await this.bytes(), this.headers.get('content-type') ?? '')
  }
}
