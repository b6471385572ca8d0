// Metrics, alerts and notification channels of the managed service.
import type * as schema from '../../generated/schema'
import { get, request } from './http'

export type Series = Measurements['available']

// Measurements are rates per second, shares from 0 to 1, milliseconds and bytes.
export type Measurements = schema.Measurements
export type MetricEvent = schema.MetricEvent
export type Metrics = schema.MetricRange

// metrics returns the recorded metrics between two moments, in seconds since 1970.
export const metrics = (n: string, from: number, to: number, points = 600, nodes = false) =>
  get<Metrics>(
    `/portal/v1/networks/${encodeURIComponent(n)}/metrics?from=${Math.round(from)}&to=${Math.round(to)}&points=${points}&nodes=${nodes}`,
  )

// span is a range of the range picker, in seconds.
export const span = (range: string): number =>
  ({ '5m': 300, '15m': 900, '1h': 3600, '6h': 6 * 3600, '24h': 86400, '7d': 7 * 86400, '30d': 30 * 86400 })[range] ??
  3600

// recent returns the metrics from a time ago until now.
export const recent = (n: string, seconds: number, points = 600, nodes = false) => {
  const now = Date.now() / 1000
  return metrics(n, now - seconds, now, points, nodes)
}

export type Alert = schema.AlertsAlert
export type Setting = schema.AlertsSetting
export type Rule = schema.AlertsRuleView
export type Silence = schema.AlertsSilence
export type Channel = schema.NotifyChannelView
export type Mail = schema.NotifyMail & Partial<schema.NotifyMailView>
export type Alerts = schema.AlertOverview

const at = '/portal/v1/alerts'
export const alerts = () => get<Alerts>(at)
export const setRule = (s: Setting) => request('PUT', `${at}/rules`, s)
export const resetRule = (s: Setting) =>
  request('DELETE', `${at}/rules/${s.rule}?network=${encodeURIComponent(s.network ?? '')}`)
export const silence = (s: Omit<Silence, 'id'>) => request<Silence>('POST', `${at}/silences`, s)
export const endSilence = (id: string) => request('DELETE', `${at}/silences/${id}`)
export const putChannel = async (c: schema.NotifyChannel) =>
  (await request<schema.SavedChannel>('PUT', `${at}/channels`, c)).body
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

export type Release = schema.Release
// releases returns the releases that a network can run, newest first.
export const releases = async (n: string) =>
  (await get<schema.ReleaseList>(`/portal/v1/networks/${encodeURIComponent(n)}/releases`)).releases
