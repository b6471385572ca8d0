// The endpoints of a network's JavaScript application, as the managed service reports them.
import { useQuery } from '@tanstack/react-query'
import * as api from '../api/portal'
import { isLedger } from './kind'
import { ready } from './state'

// Endpoints has the entries of app.json, by path and method. A native application has none.
export type Endpoints = Record<string, unknown>

export const readEndpoints = async (n: api.Network): Promise<Endpoints> =>
  isLedger(n)
    ? {}
    : ((await api.nodeOrNone<{ endpoints?: Endpoints }>(n.name, 'gov/service/javascript-app?case=original'))
        ?.endpoints ?? {})

export const useEndpoints = (n: api.Network) =>
  useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'endpoints'],
    queryFn: () => readEndpoints(n),
    enabled: ready(n) > 0,
  })

// originOf returns the address of the application, if it is no more than a host and a port.
export const originOf = (n: api.Network) => /^https:\/\/[\w.:[\]-]+$/.exec(n.status.appUri ?? '')?.[0]
