// The number beside Proposals in the side bar.
import { useQuery } from '@tanstack/react-query'
import * as api from '../api/portal'
import * as db from '../crypto/db'
import { quorumLost, ready } from '../network/state'
import { ballotsOf } from '../network/votes'

const CHECKED_MAX = 20 // proposals whose ballots are fetched; further ones count as waiting

async function waiting(network: string): Promise<number> {
  const open = (await api.proposals(network)).filter(p => p.proposalState === 'Open')
  const voted = open.filter(p => p.ballotCount > 0).slice(0, CHECKED_MAX)
  if (!voted.length) return open.length
  const keys = await db.keys()
  const mine = (await api.members(network)).filter(
    m => m.status === 'Active' && keys.some(k => k.memberId === m.memberId),
  )
  const ballots = await Promise.all(voted.map(p => ballotsOf(network, p, mine)))
  return open.length - ballots.filter(b => mine.length > 0 && Object.keys(b).length === mine.length).length
}

// useOpenVotes counts the open proposals, except those on which all members in this browser have voted.
export function useOpenVotes(n: api.Network | undefined): number {
  const q = useQuery({
    queryKey: ['network', n?.name.toLowerCase(), 'open votes'],
    queryFn: () => waiting(n!.name),
    enabled: !!n && ready(n) > 0 && !quorumLost(n),
    refetchInterval: 10e3,
    retry: false,
    meta: { aside: true },
  })
  return q.data ?? 0
}
