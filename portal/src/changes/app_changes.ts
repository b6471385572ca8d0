// The difference between two versions of an application, by endpoint and file.
import { deployed } from './bundle'

type Methods = Record<string, Record<string, unknown>>

export interface App {
  endpoints: Record<string, Endpoint> // by method and path
  files: Record<string, string>
}

interface Endpoint {
  who: string
  open: boolean // anybody may call it
  does: string
}

export interface EndpointChange {
  name: string
  kind: 'Added' | 'Removed' | 'Changed'
  before: string
  after: string
}

const people: Record<string, string> = {
  no_auth: 'anybody',
  user_cert: 'users with a certificate',
  member_cert: 'members with a certificate',
  any_cert: 'anybody with a certificate',
  jwt: 'users with a token',
  user_cose_sign1: 'users with a signed message',
}
const modes: Record<string, string> = { readonly: 'reads', readwrite: 'reads and writes', historical: 'reads the past' }

// A file is the same with and without a slash before its name.
const bare = (name: string) => name.replace(/^\/+/, '')

const policy = (p: unknown): string => {
  if (typeof p === 'string') return people[p] ?? p
  const all = (p as { all_of?: unknown[] } | null)?.all_of
  return Array.isArray(all) ? all.map(policy).join(' and ') : 'an unknown policy'
}

// Anybody can make a certificate that any_cert accepts.
const forAnybody = (p: unknown): boolean => {
  const all = (p as { all_of?: unknown[] } | null)?.all_of
  return Array.isArray(all) ? all.every(forAnybody) : p === 'no_auth' || p === 'any_cert'
}

// usual are the other settings of an endpoint, with their defaults.
const usual = { forwarding_required: 'always', redirection_strategy: 'none', interpreter_reuse: '' }

const othersOf = (e: Record<string, unknown>) =>
  Object.entries(usual)
    .map(([name, value]) => (e[name] && e[name] !== value ? `; ${name} ${JSON.stringify(e[name])}` : ''))
    .join('')

// The web origins that one endpoint names may call all endpoints.
function pagesOf(e: Record<string, unknown>): string {
  const cors = (e.openapi as Record<string, unknown> | null | undefined)?.['x-synod-cors']
  return cors ? `; opens the application to pages of ${JSON.stringify(cors)}` : ''
}

export function endpointsOf(given: Record<string, Methods> | undefined): Record<string, Endpoint> {
  const out: Record<string, Endpoint> = {}
  for (const [path, methods] of Object.entries(given ?? {})) {
    for (const [method, e] of Object.entries(methods)) {
      const policies = (e.authn_policies ?? []) as unknown[]
      const mode = String(e.mode ?? 'readwrite').toLowerCase()
      out[`${method.toUpperCase()} ${path}`] = {
        who: policies.map(policy).join(' or ') || 'anybody',
        open: !policies.length || policies.some(forAnybody),
        does: `${modes[mode] ?? mode}, ${String(e.js_function ?? '')} in ${bare(String(e.js_module ?? ''))}${othersOf(e)}${pagesOf(e)}`,
      }
    }
  }
  return out
}

// Files that differ only in slashes keep them. Otherwise a copy could hide the file that runs.
export function filesOf(modules: Record<string, string>): Record<string, string> {
  const count = new Map<string, number>()
  for (const name of Object.keys(modules).map(bare)) count.set(name, (count.get(name) ?? 0) + 1)
  return Object.fromEntries(
    Object.entries(modules).map(([name, text]) => [count.get(bare(name)) === 1 ? bare(name) : name, text]),
  )
}

export function proposedApp(bundle: unknown): App {
  const { metadata, modules } = (bundle ?? {}) as {
    metadata?: { endpoints?: Record<string, Methods> }
    modules?: { name: string; module: string }[]
  }
  const stored = Object.fromEntries((modules ?? []).map(m => [`/${m.name}`, String(m.module)])) // as constitutions do
  return { endpoints: endpointsOf(metadata?.endpoints), files: filesOf(stored) }
}

export async function currentApp(n: string): Promise<App> {
  const { endpoints, modules } = await deployed(n)
  return { endpoints: endpointsOf(endpoints), files: filesOf(modules) }
}

const words = (e?: Endpoint) => (e ? `For ${e.who}; ${e.does}` : '')

export function endpointChanges(before: App, after: App): EndpointChange[] {
  const names = [...new Set([...Object.keys(before.endpoints), ...Object.keys(after.endpoints)])].sort()
  return names.flatMap(name => {
    const [old, now] = [before.endpoints[name], after.endpoints[name]]
    if (words(old) === words(now)) return []
    return {
      name,
      kind: old ? (now ? 'Changed' : 'Removed') : 'Added',
      before: words(old),
      after: words(now),
    }
  })
}

// openEndpoints returns those that anybody may call. One counts as opened if it is new, or if its callers, its mode or
// its handler change.
export function openEndpoints(before: App | undefined, after: App) {
  const open = Object.keys(after.endpoints).filter(name => after.endpoints[name]!.open)
  const same = (name: string) => words(before?.endpoints[name]) === words(after.endpoints[name])
  return { opened: open.filter(name => !same(name)), still: open.filter(same) }
}
