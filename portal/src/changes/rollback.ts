// Whether a proposed bundle is an earlier version of the application. The managed service only says where to look,
// and how the versions are numbered. A receipt proves that the service has deployed exactly this bundle before.
import { versions, type Version } from '../api/application'
import { queries } from '../api/live'
import type { Network } from '../api/portal'
import { hex, sha256, text, unhex, utf8 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { own } from '../descriptions'
import type { Action } from '../intents'
import { lacks } from '../network/kind'
import { useDerived } from '../ui/derived'
import type { Entry } from '../verify/verifier'
import { isBundle, type Bundle } from './bundle'

export interface Rollback {
  numbers: number[] // of the versions with this content, the oldest first
  tx: string // in which the last of them was deployed
}

const digestOf = async (s: string) => hex(await sha256(utf8(s)))

// modulesDigest is modulesDigest of internal/managed/browse.
export async function modulesDigest({ modules }: Bundle): Promise<string> {
  const digests = await Promise.all(modules.map(m => digestOf(`${m.name}\n${m.module}`)))
  return digestOf(digests.sort().join(''))
}

const sorted = (v: unknown) =>
  JSON.stringify(v, (_, x: unknown) =>
    x && typeof x === 'object' && !Array.isArray(x)
      ? Object.fromEntries(Object.entries(x).sort(([a], [b]) => (a < b ? -1 : 1)))
      : x,
  )

// withDefaults gives an endpoint the form in which the shipped constitutions store it.
const withDefaults = (endpoint: object) => ({
  forwarding_required: 'always',
  ...Object.fromEntries(Object.entries(endpoint).filter(([, value]) => value !== '')),
})

function rowsOf(entry: Entry, table: string): [string, string][] {
  const i = entry.tables.findIndex(t => t.name === table)
  const exact = (shown: string) => (shown.startsWith('hex:') ? text(unhex(shown.slice('hex:'.length))) : shown)
  return entry.tables[i]?.writes.map((w, row) => [exact(w.key), exact(entry.texts![i]![row]!)]) ?? []
}

// deploys reports whether an entry writes the modules and the endpoints of a bundle, and no others.
export function deploys(entry: Entry, bundle: Bundle): boolean {
  const proposedEndpoints = Object.entries(bundle.metadata.endpoints).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, e]) => [
      `${method.toUpperCase()} ${path}`,
      withDefaults({ ...e, js_module: `/${e.js_module}` }),
    ]),
  )
  const proposed = [bundle.modules.map(m => [`/${m.name}`, m.module]), proposedEndpoints]
  const written = [
    rowsOf(entry, 'public:ccf.gov.modules'),
    rowsOf(entry, 'public:ccf.gov.endpoints').map(([key, e]) => [key, withDefaults(JSON.parse(e))]),
  ]
  return sorted(proposed.map(Object.fromEntries)) === sorted(written.map(Object.fromEntries))
}

async function provenEntry(network: string, tx: string): Promise<Entry> {
  const serviceCert = (await db.pin(network))?.certificate ?? ''
  const { fetchEntry, prove } = await import('../verify/entry')
  return queries.fetchQuery({
    queryKey: ['proven entry', network.toLowerCase(), serviceCert, tx],
    staleTime: Infinity,
    queryFn: async () => (await prove(network, serviceCert, await fetchEntry(network, tx))).decoded,
  })
}

async function allVersions(network: string, signal: AbortSignal): Promise<Version[]> {
  let list = await versions(network)
  while (list.reading && !signal.aborted) list = await versions(network) // each request reads more of the ledger
  return list.versions
}

export async function findRollback(network: string, bundle: Bundle, signal: AbortSignal) {
  // The versions come from the ledger's files.
  if (lacks(queries.getQueryData<Network>(['network', network.toLowerCase()]), 'tables')) return undefined
  const [present, ...earlier] = await allVersions(network, signal)
  const modules = await modulesDigest(bundle)
  const candidates = earlier.filter(v => v.endpoints && v.modules === modules && v.digest !== present!.digest)
  for (const digest of new Set(candidates.map(v => v.digest))) {
    const equal = candidates.filter(v => v.digest === digest)
    const { tx } = equal[0]! // retention deletes the newest last
    if (deploys(await provenEntry(network, tx), bundle))
      return { numbers: equal.map(v => v.number).reverse(), tx } satisfies Rollback
  }
  return undefined
}

// useRollback is for an open proposal. Without a proof, such as after retention, the bundle counts as a new one.
export function useRollback(network: string, actions: Action[]): Rollback | undefined {
  const bundle = actions.length === 1 && actions[0]!.name === 'set_js_app' ? own(actions[0]!.args, 'bundle') : undefined
  return useDerived(
    async signal => (isBundle(bundle) ? findRollback(network, bundle, signal) : undefined),
    [network, bundle],
  ).value
}

export function versionWords({ numbers: [first, ...others] }: Rollback): string {
  return others.length ? `version ${first} (the same as ${others.join(' and ')})` : `version ${first}`
}

export const rollbackTitle = (rollback: Rollback) => `Roll the application back to ${versionWords(rollback)}`
