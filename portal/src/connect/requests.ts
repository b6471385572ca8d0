// An example of a request for each endpoint. The managed service chooses all of the input.
import { callOf, fields, list, operationsOf, type Operation } from '../call/openapi'
import { hex, text, utf8 } from '../crypto/bytes'
import { LEDGER_VERSION } from '../network/kind'

export interface Request {
  id: string // GET /accounts/{id}
  method: string
  target: string
  headers: [string, string][]
  body: string
  files?: 'user0' | 'member0' // of the caller's certificate and key
  token?: boolean
}

// By policy, the simplest first. What a COSE signature has to cover is up to the application.
const credentials: [string, Pick<Request, 'files' | 'token'>][] = [
  ['no_auth', {}],
  ['user_cert', { files: 'user0' }],
  ['any_cert', { files: 'user0' }],
  ['jwt', { token: true }],
  ['member_cert', { files: 'member0' }],
]

const builtIn: Request = { id: 'GET /commit', method: 'GET', target: '/app/commit', headers: [], body: '' }

const ofLedger = (method: string, path: string, body = ''): Request => ({
  id: `${method} ${path}`,
  method,
  target: `/app${path}?api-version=${LEDGER_VERSION}`,
  headers: body ? [['content-type', 'application/json']] : [],
  body,
  files: 'user0',
})

export const ledgerRequests = [
  ofLedger('POST', '/transactions', '{"contents":"Hello"}'),
  ...['/transactions', '/transactions/current', '/collections', '/ledgerUsers'].map(path => ofLedger('GET', path)),
]

// These respond in a new network with one of the wizard's applications.
const firsts = ['POST /overview', 'GET /policies', 'GET /rules', 'GET /workloads', 'PUT /account/{account}']

const percent = (c: string) => hex(utf8(c)).replace(/../g, '%$&')

// These headers are the client's: they frame the request, or say what it waits for.
const reserved = ([name, value]: [string, string]) =>
  name === 'x-synod-consistency'
    ? value !== 'linearizable'
    : /^(host|content-length|transfer-encoding|x-synod-.*)$/.test(name)

function exampleOf(o: Operation): Request {
  const values = o.parameters.map(p => (p.required ? p.example || 'example' : ''))
  const declared = (name: string) => o.parameters.some(p => p.in === 'path' && p.name === name)
  const path = o.path.replace(/\{([^}]*)\}/g, (whole, name: string) => (declared(name) ? whole : 'example'))
  const body = o.body?.type.includes('json') ? JSON.stringify(JSON.parse(o.body.example)) : (o.body?.example ?? '')
  const c = callOf({ ...o, path }, { values, query: '', headers: '', body })
  if (/^[^?]*\/(\.|%2e){2}([/?]|$)/i.test(c.target)) throw new Error('The path leaves the application.')
  const headers = c.headers.map(([name, value]) => [name.toLowerCase(), value.replace(/[^ -~]/gu, percent)] as const)
  return {
    id: o.id,
    method: c.method,
    target: c.target.replace(/[^\w/.~%?&=:@!$'()*+,;-]/gu, percent),
    headers: [...new Map(headers)].filter(h => !reserved(h)),
    body: text(c.body),
  }
}

export function requestsOf(endpoints: unknown): Request[] {
  const all = Object.entries(fields(endpoints)).flatMap(([path, methods]) =>
    Object.entries(fields(methods)).flatMap(([method, entry]) => {
      const openapi = fields(fields(entry).openapi)
      if (openapi['x-synod-jobs']) return [] // the managed service calls these itself
      const policies = list(fields(entry).authn_policies)
      const caller = credentials.find(([policy]) => !policies.length || policies.includes(policy))?.[1]
      const [o] = operationsOf({
        paths: { [`/app${path}`]: { [method.toLowerCase()]: openapi } },
      })
      try {
        return o && caller && !o.common ? [{ ...exampleOf(o), ...caller }] : []
      } catch {
        return [] // it describes no valid request
      }
    }),
  )
  return [...all, builtIn]
}

// firstOf prefers a request that works without any values.
export const firstOf = (all: Request[]): Request =>
  all.find(r => firsts.includes(r.id)) ??
  all.find(r => /^GET \/[^{]+$/.test(r.id) && !r.target.includes('?')) ??
  builtIn
