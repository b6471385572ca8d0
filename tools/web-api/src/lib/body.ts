// The body of a Request or a Response. It stays bytes until somebody asks for its stream.
import '../random'
import '../url'
import { getMultipartBoundary, parseMultipart } from '@remix-run/multipart-parser'
import { Blob, contentOf, File, FormData } from '../blob'
import { type Bytes, concat, copyOf, isBinary } from './bytes'

type Stream = ReadableStream<Uint8Array>

function multipart(form: FormData): Blob {
  const boundary = `----form-${crypto.randomUUID()}`
  const crlf = (text: string): string => text.replace(/\r\n?|\n/g, '\r\n')
  const quoted = (text: string): string => `"${text.replace(/["\r\n]/g, encodeURIComponent)}"`
  const parts = [...form].flatMap(([name, value]) => {
    const head = `--${boundary}\r\nContent-Disposition: form-data; name=${quoted(crlf(name))}`
    if (typeof value === 'string') return [`${head}\r\n\r\n${crlf(value)}\r\n`]
    return [
      `${head}; filename=${quoted(value.name)}\r\nContent-Type: ${value.type || 'application/octet-stream'}\r\n\r\n`,
      value,
      '\r\n',
    ]
  })
  return new Blob([...parts, `--${boundary}--\r\n`], { type: `multipart/form-data; boundary=${boundary}` })
}

// extract returns the content of what a constructor got, and the content type that follows from it.
function extract(source: unknown): [Bytes | Stream | null, string?] {
  if (source === undefined || source === null) return [null]
  if (source instanceof ReadableStream) return [source]
  if (isBinary(source)) return [copyOf(source)]
  if (source instanceof FormData) return extract(multipart(source))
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
    const [form, type] = [new FormData(), this.headers.get('content-type') ?? '']
    if (/^application\/x-www-form-urlencoded\b/i.test(type)) {
      new URLSearchParams(await this.text()).forEach((value, name) => void form.append(name, value))
      return form
    }
    const boundary = /^multipart\/form-data\b/i.test(type) && getMultipartBoundary(type)
    if (!boundary) throw new TypeError('the content type is not that of a form')
    const bytes = await this.bytes()
    for (const part of parseMultipart(bytes, { boundary, maxFileSize: bytes.length, maxTotalSize: bytes.length })) {
      const value =
        part.filename === undefined ? part.text : new File(part.content, part.filename, { type: part.mediaType })
      form.append(part.name ?? '', value)
    }
    return form
  }
}
