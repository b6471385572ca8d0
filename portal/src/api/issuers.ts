// The issuers whose tokens a network accepts, as the managed service reports them.
import * as api from './portal'

export interface Issuer {
  audiences?: string[] // without any, nodes accept every audience
  autoRefresh: boolean
  caCertBundleName?: string
}

export interface JWK {
  issuers?: Record<string, Issuer>
  keys?: Record<string, { issuer: string; constraint?: string }[]>
  caCertBundles?: Record<string, string>
}

export const issuersQuery = (network: string) => ({
  queryKey: ['network', network.toLowerCase(), 'jwk'],
  queryFn: async () => (await api.node<JWK>(network, 'gov/service/jwk')).body,
})
