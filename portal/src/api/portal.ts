// The portal's own views, the ARM API and the nodes, as the pages see them.
import type * as schema from '../../generated/schema'
import { base64, hex, utf8 } from '../crypto/bytes'
import { Problem, get, keepSessionKey, request, sessionHeader, type Reply } from './http'

export type Step = schema.OperationStep
export type Operation = schema.OperationView
export type NodeStatus = schema.NodeStatus
export type Condition = schema.Condition
export type Backup = schema.BackupRecord
export type Network = schema.NetworkView

// Refused is what the user may not do, and why.
export type Refused = schema.Summary['refused']

export const SUBSCRIPTION = '00000000-0000-0000-0000-000000000001'
export const API_VERSION = '2026-11-01-synod'

const v1 = '/portal/v1'
const name = encodeURIComponent

// Without a deadline, a server that hangs would leave "Healthy" on the screen. Other reads can take long.
const STATE_TIMEOUT = 15_000 // milliseconds

export const summary = () => get<schema.Summary>(`${v1}/summary`, AbortSignal.timeout(STATE_TIMEOUT))
export async function network(n: string): Promise<Network> {
  const got = await get<Network>(`${v1}/networks/${name(n)}`, AbortSignal.timeout(STATE_TIMEOUT))
  // Pins are kept by name: with another one, the server would get a new pin.
  if (got.name.toLowerCase() !== n.toLowerCase())
    throw new Problem(409, 'OtherNetwork', `The managed service has responded with another network than ${n}.`)
  return got
}
export const operation = (id: string) => get<Operation>(`${v1}/operations/${name(id)}`)
export const operations = async (n: string) =>
  (await get<schema.OperationViews>(`${v1}/networks/${name(n)}/operations`)).operations

export type Incident = schema.Incident
export const incidents = async (n: Network) =>
  (await arm<schema.IncidentList>('GET', `${armPath(n)}/incidents`)).body.value

// Measurements are rates per second, shares from 0 to 1, bytes, or milliseconds (latency).
export type Measurements = schema.Measurements
export type MetricRange = schema.MetricRange

// measurements returns the recorded metrics of a network: from and to are seconds since 1970.
export const measurements = (n: string, q: { from?: number; to?: number; points?: number; nodes?: boolean } = {}) =>
  get<MetricRange>(
    `${v1}/networks/${name(n)}/metrics?${new URLSearchParams(Object.entries(q).map(([k, v]) => [k, String(v)]))}`,
  )

export const backups = (n: string) => get<schema.BackupList>(`${v1}/networks/${name(n)}/backups`)

// orphanedBackups returns the backups of deleted networks. With a name, it also looks in that network's own store.
export async function orphanedBackups(network = ''): Promise<Backup[]> {
  const path = `/subscriptions/${SUBSCRIPTION}/providers/Microsoft.ConfidentialLedger/backups`
  const { body } = await arm<{ value: Backup[] }>('GET', network ? `${path}?network=${name(network)}` : path)
  return body.value.filter(b => b.networkDeleted)
}

export type Audit = schema.AuditEntry
export const activity = async (before: number, target: string) =>
  (await get<schema.Activity>(`${v1}/activity?before=${before}&target=${name(target)}`)).entries

export type LedgerRow = schema.LedgerRow
export type LedgerPage = schema.LedgerPage
export const ledger = (n: string, before: number) =>
  get<LedgerPage>(`${v1}/networks/${name(n)}/ledger?before=${before}`)
export async function chunk(n: string, file: string): Promise<Blob> {
  const r = await fetch(`${v1}/networks/${name(n)}/chunks/${name(file)}`, {
    credentials: 'same-origin',
    headers: sessionHeader(),
  })
  if (!r.ok) throw new Problem(r.status, 'NotFetched', `Cannot fetch ${file}: it may have been renamed. Try again.`)
  return r.blob()
}
export const ledgerEntryURL = (n: string, seqno: number) => `${v1}/networks/${name(n)}/ledger/${seqno}`

// auditRecord returns the record of the network at an address, in base64.
export const auditRecord = async (address: string) =>
  base64(utf8(JSON.stringify(await get(`${v1}/audit-record?address=${name(address)}`))))

export type NodeLog = schema.LogLines
export const logs = async (n: string, node: string, after: number) =>
  (await get<schema.NodeLogs>(`${v1}/networks/${name(n)}/logs?node=${name(node)}&after=${after}`)).logs

// Session is empty if nobody is signed in.
export type Session = Partial<schema.SessionView>
export const session = () => get<Session>(`${v1}/session`)
export async function signIn(how: schema.Credentials) {
  const key = hex(crypto.getRandomValues(new Uint8Array(32)))
  await request<Session>('POST', `${v1}/session`, { ...how, key })
  keepSessionKey(key) // not before: a code that was spent leaves an open session as it is
}
export const signOut = () => request('DELETE', `${v1}/session`)

export const armPath = (n: { subscription: string; group: string; name: string }) =>
  `/subscriptions/${name(n.subscription)}/resourceGroups/${name(n.group)}/providers/Microsoft.ConfidentialLedger/managedCCFs/${name(n.name)}`

export function arm<T>(
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Reply<T>> {
  return request<T>(
    method,
    `${v1}/arm${path}${path.includes('?') ? '&' : '?'}api-version=${API_VERSION}`,
    body,
    headers,
  )
}

// operationID finds the operation that an ARM response started.
export function operationID(r: Reply<unknown>): string | undefined {
  const at = r.headers.get('azure-asyncoperation') ?? r.headers.get('location')
  return at ? decodeURIComponent(at.split('?')[0]!.split('/').pop()!).split('*')[0] : undefined
}

// GOV is the version of the governance API that the pages speak.
export const GOV = '2024-07-01'

export function node<T>(n: string, path: string, which = 'any'): Promise<Reply<T>> {
  const version = path.startsWith('gov/') ? `${path.includes('?') ? '&' : '?'}api-version=${GOV}` : ''
  return request<T>('GET', `${v1}/networks/${name(n)}/node/${which}/${path}${version}`)
}

// nodeOrNone is node for what may not be there: undefined then.
export async function nodeOrNone<T>(n: string, path: string, which = 'any'): Promise<T | undefined> {
  const version = path.startsWith('gov/') ? `${path.includes('?') ? '&' : '?'}api-version=${GOV}` : ''
  const r = await request<T>('GET', `${v1}/networks/${name(n)}/node/${which}/${path}${version}`, undefined, {
    'X-Synod-Absent': 'ok',
  })
  return r.status === 204 ? undefined : r.body
}

export function submit<T>(n: string, path: string, message: Uint8Array): Promise<Reply<T>> {
  return request<T>('POST', `${v1}/networks/${name(n)}/node/primary/gov/${path}?api-version=${GOV}`, message)
}

export interface Member {
  memberId: string
  status: string
  memberData?: unknown
  certificate: string
  publicEncryptionKey?: string
  recoveryRole?: string
  keeper?: { key?: string } // without a key, it is revoked
}
export const members = async (n: string) => (await node<{ value: Member[] }>(n, 'gov/service/members')).body.value

export interface User {
  userId: string
  certificate: string
  userData: unknown
}
export const users = async (n: string) => (await node<{ value: User[] }>(n, 'gov/service/users')).body.value

// dataOfUser returns the data that members gave a user. A node sends it inside the row of its table.
export function dataOfUser({ userData: v }: User): Record<string, unknown> {
  const d = (v && typeof v === 'object' ? v : {}) as Record<string, unknown>
  return d.user_data && typeof d.user_data === 'object' ? (d.user_data as Record<string, unknown>) : d
}

export interface Proposal {
  proposalId: string
  proposerId: string
  proposalState: string
  ballotCount: number
  ballotSubmitters?: string[] // missing if there are no ballots
  finalVotes?: Record<string, boolean>
  failure?: { reason: string }
  voteFailures?: Record<string, { reason: string }>
}
export const proposals = async (n: string) => (await node<{ value: Proposal[] }>(n, 'gov/members/proposals')).body.value
export const proposal = async (n: string, id: string) => (await node<Proposal>(n, `gov/members/proposals/${id}`)).body

// waitCommitted follows a transaction until the service has committed it.
export async function waitCommitted(n: string, txid: string): Promise<'Committed' | 'Invalid'> {
  for (let i = 0; i < 100; i++) {
    const { body } = await node<{ status: string }>(n, `node/tx?transaction_id=${txid}`).catch(() => ({
      body: { status: 'Unknown' },
    }))
    if (body.status === 'Committed' || body.status === 'Invalid') return body.status
    await new Promise(ok => setTimeout(ok, 100))
  }
  throw new Error(`Transaction ${txid} was not committed within 10 s. Check its result before you send it again.`)
}
