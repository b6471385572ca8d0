// Signed requests. For the policy user_cose_sign1, a node checks only who signed the body. So
// somebody with a copy could send it again: later, to another endpoint or to another service.
// Against that, the signed payload begins with one line of JSON, the Intent. The body follows.
import * as ccfapp from '@microsoft/ccf-app'
import { ccf } from '@microsoft/ccf-app/global'
import { conflict, unauthorized } from './errors'

export interface Intent {
  method: string
  /** With /app and the query, as it is sent. */
  path: string
  /** SHA-256 of the service's certificate, in hexadecimal. */
  service: string
  /** Milliseconds since 1970. */
  at: number
  nonce: string
}

const minutesValid = 5
const intentBytesMax = 8192
const noncesKept = 32

/** Checks that the payload was signed for this request, and returns its parts. */
export function unpack(request: ccfapp.Request, payload: ArrayBuffer): { intent: Intent; body: ArrayBuffer } {
  const end = new Uint8Array(payload.slice(0, intentBytesMax)).indexOf(0x0a)
  const intent = end < 0 ? undefined : parse(payload.slice(0, end))
  if (!intent) {
    throw unauthorized('The signed payload must begin with one line of JSON: method, path, service, at and nonce.')
  }
  if (intent.method !== request.method || !names(intent.path, request)) {
    throw unauthorized(`The request was signed for ${intent.method} ${intent.path}. Sign it for this endpoint.`)
  }
  if (intent.service !== serviceID()) {
    throw unauthorized('The request was signed for another service. Sign it for this service.')
  }
  if (Math.abs(Date.now() - intent.at) > minutesValid * 60_000) {
    throw unauthorized(
      `The request's time differs from the service's by more than ${minutesValid} minutes. Check your clock, and sign it again.`,
    )
  }
  return { intent, body: payload.slice(end + 1) }
}

function parse(line: ArrayBuffer): Intent | undefined {
  try {
    const intent = ccf.bufToJsonCompatible<Intent>(line)
    const texts = [intent.method, intent.path, intent.service, intent.nonce].every(value => typeof value === 'string')
    return texts && Number.isSafeInteger(intent.at) && intent.nonce.length <= 64 ? intent : undefined
  } catch {
    return undefined
  }
}

// A browser may encode more of a query than the page has. But a=b%26c must not pass for a=b&c.
function names(signed: string, request: ccfapp.Request): boolean {
  const [path, ...rest] = signed.split('?')
  // The types of ccf-app lack getRawQuery.
  const sent = (ccf.rpc as unknown as { getRawQuery(): string }).getRawQuery()
  try {
    return path === request.path && meaningOf(rest.join('?')) === meaningOf(sent)
  } catch {
    return false
  }
}

function meaningOf(query: string): string {
  const pairs = query.replace(/\+/g, ' ').split('&')
  return JSON.stringify(pairs.map(pair => pair.split('=').map(decodeURIComponent)))
}

function serviceID(): string | undefined {
  const info = ccf.kv['public:ccf.gov.service.info'].get(new ArrayBuffer(8))
  // The types of ccf-app lack pemToId.
  const { pemToId } = ccf as unknown as { pemToId(certificate: string): string }
  return info && pemToId(ccf.bufToJsonCompatible<{ cert: string }>(info).cert)
}

interface Recent {
  /** Requests up to this time are refused, because their nonces are no longer kept. */
  floor: number
  used: { at: number; nonce: string }[]
}

const recent = ccfapp.typedKv('kit.nonces', ccfapp.string, ccfapp.json<Recent>())

/** Refuses an intent that was carried out before. This does not depend on the node's clock. */
export function useOnce(user: string, { at, nonce }: Intent): void {
  const row = recent.get(user) ?? { floor: 0, used: [] }
  if (row.used.some(used => used.nonce === nonce)) throw conflict('This signed request was already carried out.')
  if (at <= row.floor) throw conflict('This signed request is older than your recent ones. Sign it again.')
  row.used.push({ at, nonce })
  row.used.sort((a, b) => a.at - b.at)
  if (row.used.length > noncesKept) row.floor = row.used.shift()!.at
  recent.set(user, row)
}
