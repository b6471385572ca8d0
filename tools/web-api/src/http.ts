// Request and Response, for frameworks. A node sends no requests, so there is no fetch.
import './events'
import { Headers, normalised } from './headers'
import { Body, extract, plainText } from './lib/body'
import { Content } from './lib/content'
import { install } from './lib/install'
import { token } from './lib/mime'

// synod:fetch passes this to the constructor in place of a URL. The node and synod:fetch have checked its parts.
const incoming = Symbol.for('synod.incoming')
type Incoming = { url: string; request: { method: string; headers: Record<string, string> }; body: ArrayBuffer | null }

// These options matter only to fetch. A request keeps them for whoever reads them.
const fetchOptions = {
  cache: 'default',
  credentials: 'same-origin',
  integrity: '',
  keepalive: false,
  mode: 'cors',
  redirect: 'follow',
  referrer: 'about:client',
  referrerPolicy: '',
}

function setFetchOptions(request: Request, init: RequestInit, from: Request | undefined): void {
  const isChanged = Object.values(init).some(value => value !== undefined)
  for (const [name, usual] of Object.entries(fetchOptions)) {
    const inherits = from && !(isChanged && name.startsWith('referrer'))
    const value = Reflect.get(init, name) ?? (inherits ? Reflect.get(from, name) : usual)
    if (value !== usual) Reflect.set(request, name, value)
  }
}

const usualMethods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE']

function methodOf(method: string): string {
  if (usualMethods.includes(method)) return method
  if (!token.test(method)) throw new TypeError(`"${method}" is no name of a method`)
  return /^(delete|get|head|options|post|put|query)$/i.test(method) ? method.toUpperCase() : method
}

// A signal is made when it is first read.
const signals = new WeakMap<Request, AbortSignal>()

class Request extends Body {
  declare readonly url: string
  declare readonly method: string

  constructor(input: unknown, options?: RequestInit | Incoming | null) {
    if (input === incoming) {
      const { url, request, body } = options as Incoming
      super(body, request)
      this.url = url
      this.method = methodOf(request.method)
      return
    }
    const init: RequestInit = options ?? {}
    const from = input instanceof Request ? input : undefined
    const headers = new Headers(init.headers ?? from?.headers)
    const content = extract(init.body ?? from?.share(), headers)
    super(content, headers)
    this.url = from?.url ?? new URL(String(input)).href
    this.method = methodOf(String(init.method ?? from?.method ?? 'GET'))
    const signal = init.signal === undefined ? from && signals.get(from) : init.signal
    if (signal) signals.set(this, signal)
    if (content !== null && (this.method === 'GET' || this.method === 'HEAD')) {
      throw new TypeError(`a ${this.method} request cannot have a body`)
    }
    setFetchOptions(this, init, from)
  }

  get signal(): AbortSignal {
    if (!signals.has(this)) signals.set(this, new AbortController().signal)
    return signals.get(this)!
  }

  get [Symbol.toStringTag](): string {
    return 'Request'
  }

  clone(): Request {
    return new Request(this)
  }
}
Object.assign(Request.prototype, fetchOptions, { destination: '', duplex: 'half' })
Object.assign(Request, { [incoming]: Request })

// soleType returns the content type of a text, if the response has no other header.
function soleType(headers: HeadersInit | undefined): string | undefined {
  if (headers === undefined) return plainText
  const names = Object.keys(headers)
  if (names.length !== 1 || names[0] !== 'Content-Type' || Symbol.iterator in headers) return undefined
  const type = headers['Content-Type']
  return type === 'application/json' ? type : normalised(type)
}

class Response extends Body {
  declare readonly status: number
  declare readonly statusText: string

  constructor(body?: unknown, init?: ResponseInit) {
    const type = typeof body === 'string' ? soleType(init?.headers) : undefined
    const headers = type ?? new Headers(init?.headers)
    const content = typeof headers === 'string' ? (body as string).toWellFormed() : extract(body, headers)
    const status = Math.trunc(init?.status ?? 200)
    if (!(status >= 200 && status <= 599)) throw new RangeError(`the status ${init?.status} is not from 200 to 599`)
    if (content !== null && (status === 204 || status === 205 || status === 304)) {
      throw new TypeError(`a response with the status ${status} cannot have a body`)
    }
    super(content, headers)
    this.status = status
    this.statusText = init?.statusText === undefined ? '' : String(init.statusText)
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300
  }

  get [Symbol.toStringTag](): string {
    return 'Response'
  }

  clone(): Response {
    return this.status === 0 ? Response.error() : new Response(this.share(), this)
  }

  static json(value: unknown, init?: ResponseInit): Response {
    const text = JSON.stringify(value)
    if (text === undefined) throw new TypeError('the value has no JSON')
    const response = new Response(new Content(text), init)
    if (!response.headers.has('content-type')) response.headers.set('content-type', 'application/json')
    return response
  }

  static redirect(url: unknown, status = 302): Response {
    if (![301, 302, 303, 307, 308].includes(status)) throw new RangeError(`the status ${status} is no redirect`)
    return new Response(null, { status, headers: { location: new URL(String(url)).href } })
  }

  static error(): Response {
    return Object.assign(new Response(), { status: 0, type: 'error' })
  }
}
Object.assign(Response.prototype, { type: 'default', url: '', redirected: false })

install({ Request, Response })
