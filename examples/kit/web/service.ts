// Requests to the service that the page comes from.
import { type Bytes, concat, decodePEM, hex, sha256, utf8 } from './bytes'
import { cbor, signCose } from './cose'
import type { Identity } from './identity'

/** The service's response to a request that failed. The status is 0 if there was no response. */
export class ServiceError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message)
  }
}

export interface Answer {
  status: number
  headers: Headers
  bytes: Bytes
  txid: string
  text(): string
  json<T>(): T
}

/**
 * Calls the application; `path` is below /app. With `who`, the request is signed, and its method
 * cannot be GET. Except for GET, the promise is fulfilled when the transaction is committed.
 */
export async function send(
  who: Identity | undefined,
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Answer> {
  const url = new URL(`/app${path}`, location.href)
  const init = { method: method.toUpperCase(), headers: new Headers(headers), body: bytesOf(body) }
  if (who) {
    init.body = await signed(who, init.method, url.pathname + url.search, init.body ?? new Uint8Array())
    init.headers.set('content-type', 'application/cose')
  } else if (init.body && !init.headers.has('content-type')) {
    const binary = body instanceof ArrayBuffer || body instanceof Uint8Array
    const type = binary ? 'application/octet-stream' : typeof body === 'string' ? 'text/plain' : 'application/json'
    init.headers.set('content-type', type)
  }
  if (init.method === 'GET') return ask(url.href, init)
  init.headers.set('x-synod-wait', 'committed')
  const reply = await ask(url.href, init)
  if (reply.txid && reply.headers.get('x-synod-status') !== 'Committed') await committed(reply.txid)
  return reply
}

/** Calls the application without a signature. Asks again while the node reads its ledger. */
export const get = (path: string) => until(`/app${path}`, reply => reply.status !== 202)

export async function committed(txid: string): Promise<void> {
  const status = (reply: Answer) => reply.json<{ status: string }>().status
  const last = await until(`/node/tx?transaction_id=${txid}`, reply => /^(Committed|Invalid)$/.test(status(reply)))
  if (status(last) === 'Invalid') {
    throw new ServiceError(503, 'TransactionReplicationFailed', `Transaction ${txid} was not committed. Try again.`)
  }
}

/** Fetches a receipt. It is not verified here: `synod receipt verify` does that. */
export async function receipt(txid: string): Promise<object> {
  await committed(txid)
  return (await until(`/node/receipt?transaction_id=${txid}`, reply => reply.status !== 202)).json()
}

export const serviceCertificate = async (): Promise<string> =>
  (await ask('/node/network')).json<{ service_certificate: string }>().service_certificate

function bytesOf(body: unknown): Bytes | undefined {
  if (body === undefined) return undefined
  if (body instanceof ArrayBuffer || body instanceof Uint8Array) return new Uint8Array(body)
  return utf8(typeof body === 'string' ? body : JSON.stringify(body))
}

// ../app/signed.ts checks this form.
async function signed(who: Identity, method: string, path: string, body: Bytes): Promise<Bytes> {
  const service = hex(await sha256(decodePEM('CERTIFICATE', await serviceCertificate())!))
  const intent = { method, path, service, at: Date.now(), nonce: hex(crypto.getRandomValues(new Uint8Array(16))) }
  return signCose(who, [[cbor.int(4), cbor.bstr(utf8(who.id))]], concat(utf8(`${JSON.stringify(intent)}\n`), body))
}

async function until(url: string, done: (reply: Answer) => boolean): Promise<Answer> {
  for (const end = Date.now() + 60_000; Date.now() < end; ) {
    const reply = await ask(url)
    if (done(reply)) return reply
    await new Promise(resolve => setTimeout(resolve, 100))
  }
  throw new ServiceError(0, 'Timeout', `No result after one minute: ${url}. Try again later.`)
}

async function ask(url: string, init?: RequestInit): Promise<Answer> {
  const response = await fetch(url, { cache: 'no-store', ...init }).catch(() => {
    throw new ServiceError(0, 'Unreachable', 'The service does not respond. Check your connection, and try again.')
  })
  const { status, headers } = response
  const bytes = new Uint8Array(await response.arrayBuffer())
  const text = () => new TextDecoder().decode(bytes)
  if (!response.ok) throw errorOf(status, text())
  return {
    status,
    headers,
    bytes,
    text,
    json: () => JSON.parse(text()),
    txid: headers.get('x-ms-ccf-transaction-id') ?? '',
  }
}

function errorOf(status: number, text: string): ServiceError {
  if (status === 401 && text.includes('Signer is not a known user')) {
    return new ServiceError(
      status,
      'UnknownUser',
      'The members have not added your key yet. Send them your certificate.',
    )
  }
  try {
    const { code, message } = JSON.parse(text).error
    return new ServiceError(status, code, message)
  } catch {
    return new ServiceError(status, 'Unknown', `The service responded with status ${status}.`)
  }
}
