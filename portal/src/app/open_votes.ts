// The number beside Proposals in the side bar.
import { useQuery } from '@tanstack/react-query'
import type { Network } from '../api/portal'
import { useKnownKeys } from '../network/members'
import { quorumLost, ready } from '../network/state'
import { openVotes, tasksQuery } from '../network/todo'
import { useVote } from '../network/voter'

// useOpenVotes counts the proposals that wait for a vote from this browser.
export function useOpenVotes(n: Network | undefined): number {
  const keys = useKnownKeys()
  const { mayVote } = useVote()
  const { data } = useQuery({
    ...tasksQuery(n?.name ?? ''),
    enabled: !!n && ready(n) > 0 && !quorumLost(n),
    retry: false,
    meta: { aside: true },
  })
  return data && keys && mayVote ? openVotes(data, keys) : 0
}
