// In an attached network, a browser can approve no recovery. Joining gives a member a vote and a share that recoveries
// then depend on, so a key of this browser joins only after its keeper has reported to the service.
import { useQuery } from '@tanstack/react-query'
import * as api from '../api/portal'
import { equal, text, unbase64 } from '../crypto/bytes'
import { parse } from '../crypto/cose'
import { isOperator } from '../operator'

export interface KeeperMessages {
  memberId: string
  delegation: string
  report?: string
}

// isReady reads a report that the node has authenticated. A node keeps the last one of a keeper that was replaced since.
export function isReady(row?: KeeperMessages): boolean {
  if (!row?.report) return false
  const { delegation, payload } = parse(unbase64(row.report))
  if (!delegation || !equal(delegation, unbase64(row.delegation))) return false
  return (JSON.parse(text(payload)) as { state?: string }).state === 'ready'
}

// needsKeeper leaves out operators and hosts, who have no vote in a recovery, and can have no keeper.
const needsKeeper = (n: api.Network, m?: api.Member) => !!n.attached && m?.status === 'Accepted' && !isOperator(m)

// useAwaitsKeeper reports whether a member must not join yet.
export function useAwaitsKeeper(n: api.Network, member?: api.Member): boolean {
  const needs = needsKeeper(n, member)
  const key = member?.keeper?.key
  const { data } = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'keeper', member?.memberId, key],
    queryFn: async () => {
      const { body } = await api.node<{ value: KeeperMessages[] }>(n.name, 'gov/service/keepers', 'primary')
      return isReady(body.value.find(row => row.memberId === member!.memberId))
    },
    refetchInterval: 2000,
    enabled: needs && !!key,
    meta: { aside: true },
  })
  return needs && !data
}
