// Application bundles: the current one, and checks of a new one.
import * as api from '../api/portal'
import { buildApp } from '../commands'

export interface Parts {
  modules: Record<string, string>
  endpoints: string[]
  list: Endpoint[]
}

export interface Endpoint {
  method: string
  path: string
  handler: string
  writes: boolean
  access: string
  takesCertificate: boolean // a user's, without a signed message
}

export interface Bundle {
  metadata: { endpoints: Record<string, Record<string, Record<string, unknown>>> }
  modules: { name: string; module: string }[]
}

export function modulesOf(b: unknown): Record<string, string> {
  const name = (s: string) => (s.startsWith('/') ? s : `/${s}`)
  return Object.fromEntries(((b as Partial<Bundle> | undefined)?.modules ?? []).map(m => [name(m.name), m.module]))
}

const line = (path: string, method: string, e: Record<string, unknown>) => {
  const policies = (e.authn_policies ?? e.authnPolicies ?? []) as unknown[]
  return `${method.toUpperCase()} ${path} → ${String(e.js_module ?? e.jsModule ?? '').replace(/^\//, '')}#${String(e.js_function ?? e.jsFunction ?? '')}, ${String(e.mode ?? 'ReadWrite').toLowerCase()}, ${policies.map(p => (typeof p === 'string' ? p : JSON.stringify(p))).join(' or ') || 'anybody'}`
}

export function endpointsOf(b: unknown): string[] {
  const all = (b as Partial<Bundle> | undefined)?.metadata?.endpoints ?? {}
  return Object.entries(all)
    .flatMap(([path, methods]) => Object.entries(methods).map(([m, e]) => line(path, m, e)))
    .sort()
}

const callers: Record<string, string> = {
  no_auth: 'anybody',
  user_cert: 'users',
  member_cert: 'members',
  any_cert: 'any certificate',
  jwt: 'token',
  user_cose_sign1: 'users, signed',
  member_cose_sign1: 'members, signed',
}

// listOf returns the endpoints of a bundle, with the callers that their policies allow.
export function listOf(b: unknown): Endpoint[] {
  const all = (b as Partial<Bundle> | undefined)?.metadata?.endpoints ?? {}
  return Object.entries(all)
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, e]) => {
        const policies = (e.authn_policies ?? e.authnPolicies ?? []) as unknown[]
        return {
          method: method.toUpperCase(),
          path,
          handler: `${String(e.js_module ?? e.jsModule ?? '').replace(/^\//, '')}#${String(e.js_function ?? e.jsFunction ?? '')}`,
          writes: String(e.mode ?? 'readwrite').toLowerCase() !== 'readonly',
          access:
            policies.map(p => (typeof p === 'string' ? (callers[p] ?? p) : 'several proofs at once')).join(' or ') ||
            'anybody',
          takesCertificate: policies.includes('user_cert') || policies.includes('any_cert'),
        }
      }),
    )
    .sort((a, b) => a.path.localeCompare(b.path) || a.method.localeCompare(b.method))
}

interface Deployed {
  endpoints?: Record<string, Record<string, Record<string, unknown>>>
  modules: Record<string, string>
}

// deployed reads the application in one request, so that an accepted proposal cannot mix two versions.
// Only a very large application needs one for each module.
export async function deployed(n: string, node?: string): Promise<Deployed> {
  const get = async <T>(path: string) => (await api.node<T>(n, `gov/service/javascript-${path}`, node)).body
  const { endpoints, modules } = await get<Partial<Deployed>>('app?case=original&modules=true')
  const all = Object.entries(modules ?? {}).map(([name, module]) => ({ name, module }))
  if (!modules)
    for (const { moduleName: name } of (await get<{ value?: { moduleName: string }[] }>('modules')).value ?? []) {
      const body = await get(`modules/${encodeURIComponent(name)}`)
      all.push({ name, module: typeof body === 'string' ? body : JSON.stringify(body) })
    }
  // A constitution can also store "a.js" and "get", which must not hide the rows that run: "/a.js" and "GET".
  all.sort((a, b) => +a.name.startsWith('/') - +b.name.startsWith('/'))
  for (const methods of Object.values(endpoints ?? {}))
    for (const m of Object.keys(methods)) if (m !== m.toUpperCase() && methods[m.toUpperCase()]) delete methods[m]
  return { endpoints, modules: modulesOf({ modules: all }) }
}

export async function currentBundle(n: string): Promise<Parts> {
  const { endpoints, modules } = await deployed(n)
  const bundle = { metadata: { endpoints } }
  return { modules, endpoints: endpointsOf(bundle), list: listOf(bundle) }
}

const isObject = (v: unknown): v is Record<string, unknown> => !!v && typeof v === 'object' && !Array.isArray(v)
const isObjectOf = (v: unknown, fits: (value: unknown) => boolean) => isObject(v) && Object.values(v).every(fits)
const isEndpoint = (e: unknown) => isObject(e) && Array.isArray(e.authn_policies ?? e.authnPolicies ?? [])
const isModule = (m: unknown) => isObject(m) && typeof m.name === 'string' && typeof m.module === 'string'

export const isBundle = (b: unknown): b is Bundle =>
  isObject(b) &&
  isObject(b.metadata) &&
  isObjectOf(b.metadata.endpoints, methods => isObjectOf(methods, isEndpoint)) &&
  Array.isArray(b.modules) &&
  b.modules.every(isModule)

// bundleOf takes the JSON of a file with a bundle, or with a proposal that deploys one.
export function bundleOf(file: unknown): Bundle {
  const bundle = (file as { actions?: { args?: { bundle?: unknown } }[] } | null)?.actions?.[0]?.args?.bundle ?? file
  if (isBundle(bundle)) return bundle
  throw new Error(
    `The file is not a bundle: expected {"metadata": {"endpoints": …}, "modules": [{"name", "module"}]}. To make a bundle of the directory app, run: ${buildApp()}`,
  )
}

// checkBundle returns the reasons why a bundle cannot run. application is the kind that the nodes report.
export function checkBundle(bundle: Bundle, application?: string): string[] {
  if (application === 'native')
    return ['The nodes run a native application, so they cannot run a bundle. A proposal would have no effect.']
  const out: string[] = []
  const modules = modulesOf(bundle)
  for (const [path, methods] of Object.entries(bundle.metadata.endpoints)) {
    for (const [method, e] of Object.entries(methods)) {
      const module = String(e.js_module ?? '')
      const text = modules[module.startsWith('/') ? module : `/${module}`]
      if (text === undefined) out.push(`${method} ${path}: missing module ${module}`)
      else if (!new RegExp(`\\b${String(e.js_function).replace(/[^\w$]/g, '')}\\b`).test(text))
        out.push(`${method} ${path}: module ${module} has no function ${String(e.js_function)}`)
    }
  }
  return out
}
