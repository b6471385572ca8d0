// Requests to our own server. Its three error formats all become a Problem.
import { refusePrivateKeys } from '../crypto/private'

export class Problem extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    readonly requestId?: string,
  ) {
    super(message)
  }
}

export interface Reply<T> {
  body: T
  status: number
  txid?: string
  headers: Headers
}

// offset is the servers' clock minus ours, in milliseconds, from the last Date header.
export let offset = 0

// The key of this browser's session. Browsers give the session's cookie to every port of
// the host, such as to networks' applications; what is kept here is for this page alone,
// and the cookie counts only with it.
const KEY = 'session'
const sessionKey = () => localStorage.getItem(KEY) ?? ''
export const keepSessionKey = (key: string) => localStorage.setItem(KEY, key)
export const sessionHeader = (): Record<string, string> => (sessionKey() ? { 'X-Synod-Session': sessionKey() } : {})

export async function request<T>(
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
  signal?: AbortSignal,
): Promise<Reply<T>> {
  const init: RequestInit = {
    method,
    headers: { ...sessionHeader(), ...headers },
    credentials: 'same-origin',
    redirect: 'error',
    signal,
  }
  const h = init.headers as Record<string, string>
  if (body instanceof Uint8Array) {
    init.body = body as Uint8Array<ArrayBuffer>
    h['Content-Type'] = 'application/cose'
  } else if (method !== 'GET' && method !== 'DELETE') {
    init.body = JSON.stringify(body ?? {})
    h['Content-Type'] = 'application/json'
  }
  try {
    refusePrivateKeys(path.replaceAll('+', ' '))
    if (typeof init.body === 'string') refusePrivateKeys(init.body) // prepare has checked a signed message
  } catch (e) {
    throw new Problem(400, 'PrivateKey', (e as Error).message)
  }
  let r: Response
  let text: string
  try {
    r = await fetch(path, init)
    const date = Date.parse(r.headers.get('Date') ?? '')
    if (date) offset = Math.abs(date - Date.now()) < 1500 ? 0 : date - Date.now()
    text = await r.text()
  } catch {
    throw new Problem(0, 'Unreachable', 'The managed service does not respond. Check that it is running.')
  }
  if (!r.ok) throw problemOf(r, text)
  let parsed: unknown
  try {
    parsed = text ? JSON.parse(text) : undefined
  } catch {
    parsed = text
  }
  return {
    body: parsed as T,
    status: r.status,
    txid: r.headers.get('x-ms-ccf-transaction-id') ?? undefined,
    headers: r.headers,
  }
}

interface ErrorBody {
  error?: { code?: string; message?: string; requestId?: string; details?: { message?: string }[] }
}

function problemOf(r: Response, text: string): Problem {
  try {
    const { error } = JSON.parse(text) as ErrorBody
    if (error) {
      // The detail of a missing role is for scripts: it repeats the message with resource IDs.
      const details = error.code === 'AuthorizationFailed' ? [] : (error.details ?? [])
      const more = details
        .map(d => d.message)
        .filter(Boolean)
        .join(' ')
      return new Problem(
        r.status,
        error.code ?? 'Error',
        [error.message, more].filter(Boolean).join(' '),
        error.requestId ?? r.headers.get('x-request-id') ?? undefined,
      )
    }
  } catch {
    /* not JSON */
  }
  return new Problem(r.status, 'Error', text.slice(0, 200) || r.statusText, r.headers.get('x-request-id') ?? undefined)
}

export const get = async <T>(path: string, signal?: AbortSignal) =>
  (await request<T>('GET', path, undefined, {}, signal)).body

// ticketFor returns an address for a link or an event stream, which cannot send the session's key.
// It reads only this path, and only within a minute.
export const ticketFor = async (path: string) =>
  (await request<{ address: string }>('POST', '/portal/v1/tickets', { path })).body.address
