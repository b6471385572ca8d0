// The module synod:fetch. It makes an endpoint of what takes a Request and returns a Response.
import { JSONWatch } from './json'
import { type EndpointRequest, type Result, resultAtOnce, resultOf, toWeb } from './messages'
import { phase } from './phase'
import { failedURLs } from './thrown'
import { normalURL } from './url'

declare const ccf: { rpc: { setApplyWrites(apply: boolean): void } }

type EndpointResponse = { statusCode: number; body?: unknown }
type Context = { caller: unknown; request: EndpointRequest }
type Respond = (request: Request, context: Context) => Response | undefined | PromiseLike<Response | undefined>
type Application = (Respond | { fetch: Respond }) & { routes?: unknown }

// handler takes a function, or an object with the method fetch, such as an application of Hono.
// The second argument of that function is { caller, request }. Paths are those of app.json, without /app.
export function handler(application: Application): (request: EndpointRequest) => Promise<EndpointResponse> {
  const endpoint = (request: EndpointRequest) => serve(application, request)
  // synod app build compares these with app.json.
  return Object.defineProperty(endpoint, 'fetchRoutes', { get: () => application.routes ?? null })
}

// serve awaits only what is not there yet, because promises are slow in the engine.
async function serve(application: Application, request: EndpointRequest): Promise<EndpointResponse> {
  phase.isLoading = false
  const path = request.path.startsWith('/app/') ? request.path.slice('/app'.length) : request.path
  const url = normalURL(request.hostname ?? 'localhost', path, request.query)
  if (url === undefined) return invalidInput('The host or the path is not in its normal form.')

  const body = request.method === 'GET' ? undefined : request.body.arrayBuffer()
  const web = toWeb(url, request, body)
  const context = { caller: request.caller, request }
  const watch = body && new JSONWatch(body)
  let response: Response | undefined
  failedURLs.clear()
  try {
    const returned = typeof application === 'function' ? application(web, context) : application.fetch(web, context)
    response = returned instanceof Response ? returned : await returned
  } catch (error) {
    if (!watch?.error || error !== watch.error) throw error
  } finally {
    watch?.stop()
  }
  if (!response && watch?.error) return notJSON(watch.error)
  if (!response) throw new TypeError('the handler returned no Response')

  const result = resultAtOnce(response) ?? (await resultOf(response))
  if (failedURLs.has(url) && result.statusCode < 300) ccf.rpc.setApplyWrites(false)
  return watch?.error && isUnhandled(result) ? notJSON(watch.error) : result
}

// isUnhandled recognises a framework's default response to an exception.
function isUnhandled({ statusCode, body }: Result): boolean {
  return statusCode === 500 && new TextDecoder().decode(body) === 'Internal Server Error'
}

function notJSON(error: SyntaxError): EndpointResponse {
  return invalidInput(`The request's body is not JSON: ${error.message}.`)
}

function invalidInput(message: string): EndpointResponse {
  return { statusCode: 400, body: { error: { code: 'InvalidInput', message } } }
}
