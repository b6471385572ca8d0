// What the server reports of an application: its requests, its public tables, its versions.
import { get } from './http'

export interface Thrown {
  type: string
  stack?: { file: string; line: number }[]
  message?: string
}

export interface Served {
  number: number
  time: string
  method: string
  path: string // as declared; '' if no endpoint was found
  status: number
  microseconds: number
  error?: string
  exception?: Thrown
}

export interface NodeRequests {
  ordinal: number
  answer?: { requests: Served[]; log_exception_details: boolean }
  error?: string
}

// Reach says how much of the ledger an answer knows.
export interface Reach {
  first: number
  last: string
  at: string
  reading: boolean // ask again for more
  stopped?: string // why later transactions are missing
}

// Row is one write. Key and value are in base64, and null if they are empty.
export interface Row {
  id: number
  key: string | null
  value: string | null
  size: number
  removed?: boolean
  tx: string
}

export interface TablePage extends Reach {
  tables: string[]
  rows: Row[]
  more: boolean
  earlier: number // the change of the table before this state; 0: none
  later: number
}

export interface Version {
  number: number
  tx: string
  at: number // seconds since 1970; 0: unknown
  proposalId: string
  proposerId: string
  endpoints: number
  digest: string
}

const ask = <T>(n: string, what: string, query: Record<string, string> = {}) =>
  get<T>(`/portal/v1/networks/${encodeURIComponent(n)}/${what}?${new URLSearchParams(query)}`)

export const requests = async (n: string) => (await ask<{ nodes: NodeRequests[] }>(n, 'requests')).nodes
export const table = (n: string, q: { table: string; at: string; contains: string; after: string }) =>
  ask<TablePage>(n, 'tables', q)
export const history = async (n: string, row: number) =>
  (await ask<{ rows: Row[] }>(n, 'tables/history', { row: String(row) })).rows
export const versions = (n: string) => ask<Reach & { versions: Version[] }>(n, 'versions')

export async function bundleAt(n: string, at: string): Promise<unknown> {
  const found = await ask<Reach & { bundle: unknown }>(n, 'versions/bundle', { at })
  if (found.at !== at) throw new Error('The managed service is still reading the ledger. Try again.')
  return found.bundle
}
