// The tasks of a network that accepts the tokens of its issuers' other applications.
import { useQuery } from '@tanstack/react-query'
import { issuersQuery, type JWK } from '../../api/issuers'
import type { Network } from '../../api/portal'
import { isLedger } from '../../network/kind'
import type { Attention } from '../../network/state'
import { plain } from '../../ui/ui'

export const audienceTasks = (network: string, jwk?: JWK): Attention[] =>
  Object.entries(jwk?.issuers ?? {})
    .filter(([, issuer]) => !issuer.audiences)
    .map(([name]) => ({
      tone: 'attention',
      text: `Nodes accept the tokens that ${plain(name)} issues for other applications.`,
      to: `/networks/${network}/access`,
      action: 'Propose an audience',
    }))

// A ledger has audiences of its own.
export function useAudienceTasks(n: Network, up: boolean): Attention[] {
  const q = useQuery({ ...issuersQuery(n.name), enabled: up && !isLedger(n), meta: { aside: true } })
  return isLedger(n) ? [] : audienceTasks(n.name, q.data)
}
