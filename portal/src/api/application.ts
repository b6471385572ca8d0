// What the server reports of an application: its requests, its public tables, its versions.
import type * as schema from '../../generated/schema'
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
  attempts?: number // only after a conflict
  conflict?: string // such as: the map "orders"
}

// The server passes on each node's response to GET /node/requests.
export type NodeRequests = schema.NodeRequests & { answer?: { requests: Served[]; log_exception_details: boolean } }

// Reach says how much of the ledger a response knows.
export type Reach = Omit<schema.RowWrites, 'rows'>

// Row is one write. Key and value are in base64, and null if they are empty.
export type Row = schema.BrowseRow
export type TablePage = schema.TablePage
export type Version = schema.BrowseVersion

const ask = <T>(n: string, what: string, query: Record<string, string> = {}) =>
  get<T>(`/portal/v1/networks/${encodeURIComponent(n)}/${what}?${new URLSearchParams(query)}`)

export const requests = async (n: string) => (await ask<{ nodes: NodeRequests[] }>(n, 'requests')).nodes
export const table = (n: string, q: { table: string; at: string; contains: string; after: string }) =>
  ask<TablePage>(n, 'tables', q)

// presentRows returns the first page of a table's rows, once the managed service has read the whole ledger.
export async function presentRows(n: string, name: string): Promise<Row[]> {
  const read = () => table(n, { table: name, at: '', contains: '', after: '' })
  let page = await read()
  while (page.reading) page = await read() // each request reads more of the ledger
  if (page.stopped) throw new Error(`Cannot read the table ${name}: ${page.stopped}.`)
  return page.rows
}

export const history = async (n: string, row: number) =>
  (await ask<schema.RowWrites>(n, 'tables/history', { row: String(row) })).rows
export const versions = (n: string) => ask<schema.VersionList>(n, 'versions')

export async function bundleAt(n: string, at: string): Promise<unknown> {
  const found = await ask<schema.VersionBundle>(n, 'versions/bundle', { at })
  if (found.at !== at) throw new Error('The managed service is still reading the ledger. Try again.')
  return found.bundle
}
