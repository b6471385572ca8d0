// Metrics, alerts and notification channels of the managed service.
import { get, request } from './http'

export type Series = (number | null)[]

// Measurements are rates per second, shares from 0 to 1, milliseconds and bytes.
export interface Measurements {
  available: Series
  requests: Series
  rejected: Series
  refused: Series
  failed: Series
  latency50: Series
  latency99: Series
  writes?: Series
  cpu: Series
  memoryBytes: Series
  ledgerBytes: Series
  diskUsed: Series
}

export interface MetricEvent {
  at: string
  kind: string
  text: string
  incident?: number
  operation?: string
}

export interface Metrics {
  from: string
  to: string
  step: number // seconds
  times: number[] // when the steps begin, in seconds since 1970
  network: Measurements
  nodes?: ({ node: number } & Measurements)[]
  events: MetricEvent[]
}

// metrics returns the recorded metrics between two moments, in seconds since 1970.
export const metrics = (n: string, from: number, to: number, points = 600, nodes = false) =>
  get<Metrics>(
    `/portal/v1/networks/${encodeURIComponent(n)}/metrics?from=${Math.round(from)}&to=${Math.round(to)}&points=${points}&nodes=${nodes}`,
  )

// span is a range of the range picker, in seconds.
export const span = (range: string): number =>
  ({ '1h': 3600, '6h': 6 * 3600, '24h': 86400, '7d': 7 * 86400, '30d': 30 * 86400 })[range] ?? 3600

// recent returns the metrics from a time ago until now.
export const recent = (n: string, seconds: number, points = 600, nodes = false) => {
  const now = Date.now() / 1000
  return metrics(n, now - seconds, now, points, nodes)
}

export interface Alert {
  rule: string
  network: string
  title: string
  text?: string
  severity: string
  beganAt: string
  endedAt?: string
  told: boolean
}
export interface Setting {
  rule: string
  network?: string
  off?: boolean
  above?: number
  forSeconds: number
}
export interface Rule {
  name: string
  title: string
  measure?: 'errors' | 'latency' | 'disk'
  default: Setting
  settings: Setting[]
}
export interface Silence {
  id: string
  rule?: string
  network?: string
  until: string
  by?: string
}
export interface Channel {
  id: string
  name: string
  fixed: boolean
  email?: string[]
  host?: string
  kinds?: string[]
  networks?: string[]
  waiting: number
  deliveredAt?: string
  error?: string
  failedAt?: string
}
export interface Mail {
  server: string
  from: string
  user?: string
  security?: string
  fixed?: boolean
  password?: string
}
export interface Alerts {
  rules: Rule[]
  active: Alert[]
  past: Alert[]
  silences: Silence[]
  channels: Channel[]
  mail: Mail
  refusals: { network: string; why: string }[] // of changes for one network
  refusal?: string
}

const at = '/portal/v1/alerts'
export const alerts = () => get<Alerts>(at)
export const setRule = (s: Setting) => request('PUT', `${at}/rules`, s)
export const resetRule = (s: Setting) =>
  request('DELETE', `${at}/rules/${s.rule}?network=${encodeURIComponent(s.network ?? '')}`)
export const silence = (s: Omit<Silence, 'id'>) => request<Silence>('POST', `${at}/silences`, s)
export const endSilence = (id: string) => request('DELETE', `${at}/silences/${id}`)
export const putChannel = async (c: {
  id?: string
  name: string
  email?: string[]
  url?: string
  kinds?: string[]
  networks?: string[]
}) => (await request<{ id: string; secret?: string }>('PUT', `${at}/channels`, c)).body
export const removeChannel = (id: string) => request('DELETE', `${at}/channels/${id}`)
export const testChannel = (id: string) => request('POST', `${at}/channels/${id}/test`)
export const setMail = (m: Mail) =>
  request('PUT', `${at}/mail`, {
    server: m.server,
    from: m.from,
    user: m.user,
    security: m.security,
    password: m.password,
  })

export interface Release {
  name: string
  addedAt?: string
  digest?: string
  notes?: string
  current: boolean
  newer: boolean
}
// releases returns the releases that a network can run, newest first.
export const releases = async (n: string) =>
  (await get<{ releases: Release[] }>(`/portal/v1/networks/${encodeURIComponent(n)}/releases`)).releases
