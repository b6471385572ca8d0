// Wrappers for handlers: they find the caller and the body, and turn an HttpError or a DbError into a response.
import { type DecodedRequest, endpoint, type QueryParams } from 'synod:db'
import type * as ccfapp from '@microsoft/ccf-app'
import { ccf } from '@microsoft/ccf-app/global'
import { badRequest, HttpError, unauthorized } from './errors'
import { unpack, useOnce } from './signed'

export interface User {
  id: string
  /** What the members recorded for the user. */
  data: Record<string, unknown>
  cert: string
}

export interface Call {
  request: ccfapp.Request
  pathParams: Record<string, string>
  queryParams: QueryParams
  user: User
  bytes(): ArrayBuffer
  text(): string
  json(): unknown
}

type Handler<C> = (call: C) => ccfapp.Response

/** An endpoint of users with the mode readwrite. A signed request succeeds only once. */
export const write = (handler: Handler<Call>) => responding(request => handler(userCall(request, true)))

/** An endpoint of users with the mode readonly. A signed request can be repeated for some minutes. */
export const read = (handler: Handler<Call>) => responding(request => handler(userCall(request, false)))

/** An endpoint for anybody. */
export const open = (handler: Handler<Omit<Call, 'user'>>) =>
  responding(request => handler(callOf(request, () => request.body.arrayBuffer())))

function responding(handler: ccfapp.EndpointFn): ccfapp.EndpointFn {
  return endpoint((request: ccfapp.Request) => {
    try {
      return handler(request)
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      return { statusCode: error.status, body: { error: { code: error.code, message: error.message } } }
    }
  }) as ccfapp.EndpointFn
}

function userCall(request: ccfapp.Request, once: boolean): Call {
  const { caller } = request
  if (caller?.policy !== 'user_cert' && caller?.policy !== 'user_cose_sign1') {
    throw unauthorized("This endpoint needs a user's certificate or signature.")
  }
  const { id, cert, data } = caller as ccfapp.UserCertAuthnIdentity
  const user = { id, cert, data: typeof data === 'object' && data !== null ? data : {} }
  if (caller.policy === 'user_cert') return { ...callOf(request, () => request.body.arrayBuffer()), user }
  const { intent, body } = unpack(request, (caller as ccfapp.UserCOSESign1AuthnIdentity).cose.content)
  if (once) useOnce(id, intent)
  return { ...callOf(request, () => body), user }
}

function callOf(request: ccfapp.Request, bytes: () => ArrayBuffer): Omit<Call, 'user'> {
  const text = () => textOf(bytes())
  const { pathParams, queryParams } = request as unknown as DecodedRequest
  return { request, pathParams, queryParams, bytes, text, json: () => jsonOf(text()) }
}

function textOf(bytes: ArrayBuffer): string {
  const text = ccf.bufToStr(bytes)
  // bufToStr replaces what is not UTF-8. Such a text has other bytes when it is encoded again.
  if (text.includes('\uFFFD')) {
    const [sent, again] = [new Uint8Array(bytes), new Uint8Array(ccf.strToBuf(text))]
    if (sent.length !== again.length || sent.some((byte, at) => byte !== again[at])) {
      throw badRequest('The body is not UTF-8. Save it as UTF-8.')
    }
  }
  return text.replace(/^\uFEFF/, '')
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    throw badRequest(`The body is not JSON: ${(error as Error).message}.`)
  }
}
