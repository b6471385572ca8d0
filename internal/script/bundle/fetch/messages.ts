// Converts between the requests and responses of endpoints and those of the web's API.
//
// The symbols are shortcuts of the classes in tools/web-api. A package may bring its own classes, so each
// conversion also works without them.
const incoming = Symbol.for('synod.incoming')
const toEndpoint = Symbol.for('synod.toEndpoint')

type Fields = Record<string, string | string[]>

export type EndpointRequest = {
  method: string
  hostname: string | null
  path: string
  query: string
  headers: Record<string, string>
  caller: unknown
  body: { arrayBuffer(): ArrayBuffer }
}

export type Result = { statusCode: number; headers: Fields; body?: ArrayBuffer }

type RequestClass = typeof Request & { [incoming]?: new (mark: symbol, parts: object) => Request }

// toWeb takes a body that was read beforehand. In a reused interpreter, a later read would get that of another request.
export function toWeb(url: string, request: EndpointRequest, bytes: ArrayBuffer | undefined): Request {
  const body = bytes?.byteLength && request.method !== 'HEAD' ? bytes : null
  const Own = (Request as RequestClass)[incoming]
  if (Own && (Own as unknown) === Request) return new Own(incoming, { url, request, body })
  return new Request(url, { method: request.method, headers: request.headers, body })
}

// resultAtOnce returns nothing if the response needs resultOf.
export function resultAtOnce(response: Response & { [toEndpoint]?(status: number): Result | undefined }) {
  return response[toEndpoint]?.(response.status)
}

export async function resultOf(response: Response): Promise<Result> {
  const body = await response.arrayBuffer()
  const headers: Fields = Object.fromEntries(response.headers)
  if (headers['set-cookie']) headers['set-cookie'] = response.headers.getSetCookie()
  return { statusCode: response.status, headers, body: body.byteLength > 0 ? body : undefined }
}
