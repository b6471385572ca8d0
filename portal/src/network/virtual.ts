// Whether a network runs on virtual nodes. It is the server's word: it may tidy a page, but no check rests on it.
import { useQuery } from '@tanstack/react-query'
import * as api from '../api/portal'

export const useVirtual = (network: string) =>
  useQuery({
    queryKey: ['network', network.toLowerCase(), 'is virtual'],
    queryFn: async () =>
      (await api.node<{ format?: string }>(network, 'node/quotes/self')).body.format === 'Insecure_Virtual',
    staleTime: 60e3,
    meta: { aside: true },
    retry: false,
  })
