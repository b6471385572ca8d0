// What Request and Response have in common.
import '../url'
import { Blob, contentOf, FormData } from '../blob'
import { type Fields, fromFields, Headers, toFields } from '../headers'
import { type Bytes, copyOf, isBinary } from './bytes'
import { bufferOf, Content, contentOfStream, type Data, type Stream } from './content'
import { encodeForm, parseForm } from './form'
import { mimeTypeOf } from './mime'
import { decode } from './utf8'

// Most requests never look at a Headers or a stream. Until one does, a body keeps only what these are made from.
//
// A string is the content type of a message without other headers. An object is the request of an endpoint.
export type LazyHeaders = Headers | string | { method: string; headers?: Record<string, string> }
export type LazyContent = Content | Data | null

export const plainText = 'text/plain;charset=UTF-8'

// synod:fetch calls the method of this name.
const toEndpoint = Symbol.for('synod.toEndpoint')

// extract returns the content of what a constructor got. It adds the content type, unless the headers have one.
export function extract(source: unknown, headers: Headers): LazyContent {
  if (source === undefined || source === null) return null
  if (typeof source === 'string') return typed(source.toWellFormed(), plainText, headers)
  const known = contentOfStream.get(source)
  if (known || source instanceof ReadableStream) {
    const content = known ?? new Content(source as Stream, true)
    content.checkUnread()
    return content
  }
  if (source instanceof Content) return source
  if (isBinary(source)) return copyOf(source).buffer
  if (source instanceof FormData) return extract(encodeForm(source), headers)
  if (source instanceof Blob) return typed(copyOf(contentOf(source)).buffer, source.type, headers)
  if (source instanceof URLSearchParams) {
    return typed(String(source), 'application/x-www-form-urlencoded;charset=UTF-8', headers)
  }
  return extract(String(source), headers)
}

function typed(data: Data, type: string, headers: Headers): Data {
  if (type && !headers.has('content-type')) headers.set('content-type', type)
  return data
}

export class Body {
  declare readonly headers: Headers
  #headers: LazyHeaders
  #lazyContent: LazyContent | undefined // undefined after data was read

  // Each body has this as a property of its own, because released programs copy it with { ...response }.
  static #headersProperty: PropertyDescriptor & ThisType<Body> = {
    get() {
      const lazy = this.#headers
      if (typeof lazy === 'string') this.#headers = Headers[fromFields]({ 'content-type': lazy })
      else if ('method' in lazy) this.#headers = Headers[fromFields](lazy.headers)
      return this.#headers
    },
    set(headers: Headers) {
      this.#headers = headers
    },
    enumerable: true,
    configurable: true,
  }

  constructor(content: LazyContent, headers: LazyHeaders) {
    this.#lazyContent = content
    this.#headers = headers
    Object.defineProperty(this, 'headers', Body.#headersProperty)
  }

  get #content(): Content | null {
    const lazy = this.#lazyContent
    if (lazy === null || lazy instanceof Content) return lazy
    this.#lazyContent = new Content(lazy ?? '')
    if (lazy === undefined) this.#lazyContent.take()
    return this.#lazyContent
  }

  // #take reads all of the content. Only a stream needs a promise.
  #take(): Data | Promise<ArrayBuffer> {
    const lazy = this.#lazyContent
    if (typeof lazy !== 'string' && !(lazy instanceof ArrayBuffer)) return this.#content?.take() ?? ''
    this.#lazyContent = undefined
    return lazy
  }

  get bodyUsed(): boolean {
    return this.#content?.used ?? false
  }

  get body(): Stream | null {
    return this.#content?.stream ?? null
  }

  // share returns the content for a clone.
  protected share(): Content | null {
    if (!this.#content) return null
    const [own, other] = this.#content.split()
    this.#lazyContent = own
    return other
  }

  // This reads the message as the result of an endpoint. It returns nothing if that needs the public methods.
  [toEndpoint](statusCode: number): { statusCode: number; headers: Fields; body?: ArrayBuffer } | undefined {
    if (this.arrayBuffer !== Body.prototype.arrayBuffer) return undefined
    if (typeof this.#lazyContent !== 'string' && this.#content?.isStream) return undefined
    const headers = typeof this.#headers === 'string' ? { 'content-type': this.#headers } : this.headers[toFields]?.()
    if (!headers) return undefined
    const body = bufferOf(this.#take() as Data)
    return { statusCode, headers, body: body.byteLength > 0 ? body : undefined }
  }

  async bytes(): Promise<Bytes> {
    return new Uint8Array(bufferOf(await this.#take()))
  }

  async arrayBuffer(): Promise<ArrayBuffer> {
    return (await this.bytes()).buffer
  }

  async text(): Promise<string> {
    const data = this.#take()
    return decode(typeof data === 'string' || data instanceof ArrayBuffer ? data : await data)
  }

  async json(): Promise<unknown> {
    return JSON.parse(await this.text())
  }

  async blob(): Promise<Blob> {
    return new Blob([await this.bytes()], { type: mimeTypeOf(this.headers.get('content-type') ?? '') })
  }

  async formData(): Promise<FormData> {
    return parseForm(await this.bytes(), this.headers.get('content-type') ?? '')
  }
}
