// The request for who can read a network's private data.
import type { ReadersAnswer } from '../../generated/schema'
import { get } from './http'

export const readersQuery = (network: string) => ({
  queryKey: ['who can read', network.toLowerCase()],
  queryFn: () => get<ReadersAnswer>(`/portal/v1/networks/${encodeURIComponent(network)}/who-can-read`),
})
