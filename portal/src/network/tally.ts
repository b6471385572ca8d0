// Who has voted how. The managed service counts, with internal/consortium/tally, so this is only for display.
import { useQuery } from '@tanstack/react-query'
import type * as schema from '../../generated/schema'
import endings from '../../../internal/consortium/tally/endings.json'
import { get } from '../api/http'

export type Tally = schema.TallyTally

// useVotes returns the tallies of the open proposals. They are read again at once when stamp changes.
export function useVotes(network: string, stamp: unknown, enabled = true): schema.VotesView | undefined {
  const name = network.toLowerCase()
  const path = `/portal/v1/networks/${encodeURIComponent(network)}/governance/votes`
  const q = useQuery<schema.VotesView>({
    queryKey: ['network', name, 'tallies', stamp],
    queryFn: () => get<schema.VotesView>(path),
    enabled,
    placeholderData: (last, query) => (query?.queryKey[1] === name ? last : undefined),
    refetchInterval: 15e3,
    retry: false,
    meta: { aside: true },
  })
  return (!q.error && q.data) || undefined
}

// endingOf explains a state in which a proposal has ended without effect, as the command line does.
export const endingOf = (state: string) =>
  Object.hasOwn(endings, state) ? `${endings[state as keyof typeof endings]}.` : undefined

// groupsOf returns the lists of a tally that have members.
export const groupsOf = (t: Tally) =>
  [
    { label: 'For', voters: t.for },
    { label: 'Against', voters: t.against },
    { label: 'Unclear', voters: t.unclear ?? [] },
    { label: 'Missing', voters: t.missing },
    { label: 'Not counted', voters: t.notCounted ?? [] },
  ].filter(g => g.voters.length > 0)

const NAMED = 5 // members in one line; the proposal's page has all

// tallyLines returns lines such as "Against: East, West".
export function tallyLines(t: Tally): string[] {
  const lines = groupsOf(t).map(({ label, voters }) => {
    const names = voters.slice(0, NAMED).map(v => v.name)
    const more = voters.length > NAMED ? ` and ${voters.length - NAMED} more` : ''
    return `${label}: ${names.join(', ')}${more}`
  })
  return t.cannotPass ? [...lines, 'Cannot pass with the present members'] : lines
}
