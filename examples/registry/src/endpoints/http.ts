// What the endpoints share: errors in the format that the client reads, and numbers in requests.
import type * as ccfapp from '@microsoft/ccf-app'
import { encode } from 'cborg'
import { badRequest, type Call, HttpError, open } from 'kit/app'
import { buffer } from '../bytes'
import { Malformed } from '../formats/cbor'

export type OpenCall = Omit<Call, 'user'>
type Handler = (call: OpenCall) => ccfapp.Response

export const wantsJson = (call: OpenCall) => (call.request.headers.accept ?? '').includes('application/json')

export const binary = (contentType: string, bytes: Uint8Array, statusCode = 200): ccfapp.Response => ({
  statusCode,
  // Statements come from untrusted issuers: a browser must not guess that one is a page.
  headers: { 'content-type': contentType, 'x-content-type-options': 'nosniff' },
  body: buffer(bytes),
})

/** Concise problem details (RFC 9290): -1 is the title, -2 the detail. */
function problem({ status, code, message }: HttpError): ccfapp.Response {
  const details = new Map([
    [-1, code],
    [-2, message],
  ])
  return binary('application/concise-problem-details+cbor', encode(details), status)
}

const endpoint = (handler: Handler, errorsAsJson: (call: OpenCall) => boolean) =>
  open(call => {
    try {
      return handler(call)
    } catch (thrown) {
      const error = thrown instanceof Malformed ? new HttpError(400, 'InvalidInput', thrown.message) : thrown
      if (!(error instanceof HttpError)) throw error
      const { status, code, message } = error
      const response = errorsAsJson(call) ? { statusCode: status, body: { error: { code, message } } } : problem(error)
      return status === 503 ? { ...response, headers: { ...response.headers, 'retry-after': '1' } } : response
    }
  })

/** An endpoint of SCITT's API. Its errors are CBOR, unless the client accepts JSON. */
export const scitt = (handler: Handler) => endpoint(handler, wantsJson)

/** An endpoint that responds in JSON. */
export const json = (handler: Handler) => endpoint(handler, () => true)

/** Reads a parameter that is a whole number. Without `otherwise`, it is required. */
export function wholeNumber(name: string, text: string | undefined, low: number, high: number, otherwise?: number) {
  if (text === undefined && otherwise !== undefined) return otherwise
  const value = /^\d{1,15}$/.test(text ?? '') ? Number(text) : Number.NaN
  if (value >= low && value <= high) return value
  const range = high === Number.POSITIVE_INFINITY ? `of ${low} or more` : `from ${low} to ${high}`
  const found = text === undefined ? 'is missing' : `is ${JSON.stringify(text.slice(0, 40))}`
  throw badRequest(`${name} ${found}: use a whole number ${range}.`)
}
