// Request and Response, for frameworks. A node sends no requests, so there is no fetch.
import './events'
import './headers'
import { Body } from './lib/body'
import { install } from './lib/install'

class Request extends Body {
  readonly url: string
  readonly method: string
  readonly redirect: RequestRedirect
  readonly signal: AbortSignal

  constructor(input: unknown, init: RequestInit = {}) {
    const from = input instanceof Request ? input : undefined
    const body = init.body ?? from?.share()
    super(body, init.headers ?? from?.headers)
    const method = init.method ?? from?.method ?? 'GET'
    this.url = from?.url ?? new URL(String(input)).href
    this.method = /^(delete|get|head|options|post|put)$/i.test(method) ? method.toUpperCase() : method
    this.redirect = init.redirect ?? from?.redirect ?? 'follow'
    this.signal = init.signal ?? from?.signal ?? new AbortController().signal
    if (body !== undefined && body !== null && ['GET', 'HEAD'].includes(this.method)) {
      throw new TypeError(`a ${this.method} request cannot have a body`)
    }
  }

  get [Symbol.toStringTag](): string {
    return 'Request'
  }

  clone(): Request {
    return new Request(this)
  }
}

class Response extends Body {
  readonly status: number
  readonly statusText: string
  readonly type: ResponseType = 'default'
  readonly url = ''
  readonly redirected = false

  constructor(body?: unknown, init?: ResponseInit) {
    super(body, init?.headers)
    this.status = Math.trunc(init?.status ?? 200)
    this.statusText = init?.statusText ?? ''
    if (!(this.status >= 200 && this.status <= 599))
      throw new RangeError(`the status ${init?.status} is not from 200 to 599`)
    if (body !== undefined && body !== null && [204, 205, 304].includes(this.status)) {
      throw new TypeError(`a response with the status ${this.status} cannot have a body`)
    }
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300
  }

  get [Symbol.toStringTag](): string {
    return 'Response'
  }

  clone(): Response {
    return new Response(this.share(), this)
  }

  static json(value: unknown, init?: ResponseInit): Response {
    const text = JSON.stringify(value)
    if (text === undefined) throw new TypeError('the value has no JSON')
    return new Response(new Blob([text], { type: 'application/json' }), init)
  }

  static redirect(url: unknown, status = 302): Response {
    if (![301, 302, 303, 307, 308].includes(status)) throw new RangeError(`the status ${status} is no redirect`)
    return new Response(null, { status, headers: { location: new URL(String(url)).href } })
  }

  static error(): Response {
    return Object.assign(new Response(), { status: 0, type: 'error' })
  }
}

install({ Request, Response })
