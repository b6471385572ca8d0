// Requests for how many lost keys a network survives.
import type { MarginsReport } from '../../generated/schema'
import type { Action } from '../intents'
import { request } from './http'

export type { MarginsReport }

const at = (network: string) => `/portal/v1/networks/${encodeURIComponent(network)}/margins`
const get = async (path: string) => (await request<MarginsReport>('GET', path)).body

// concernsMargins saves the request for other proposals, which may be large.
export const concernsMargins = (actions: Action[]) =>
  actions.some(a => /member|recovery_threshold|service_configuration/.test(a?.name))

export const marginsQuery = (network: string) => ({
  queryKey: ['network', network.toLowerCase(), 'margins'],
  queryFn: () => get(at(network)),
})

export const proposedMargins = async (network: string, actions: Action[]) =>
  (await request<MarginsReport>('POST', at(network), { actions })).body

export const invitedMargins = (network: string, names: string[], recovery: boolean) =>
  get(
    `${at(network)}?${new URLSearchParams([['recovery', String(recovery)], ...names.map(name => ['invited', name])])}`,
  )

export const foundingMargins = (founders: number, holders: number) =>
  get(`/portal/v1/margins?founders=${founders}&holders=${holders}`)
