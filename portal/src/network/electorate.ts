// Whose votes count, by the shipped constitution. It is only for display: the service decides.
import { useQuery } from '@tanstack/react-query'
import { table } from '../api/application'
import * as api from '../api/portal'
import { isOperator, isVoter } from '../operator'

// countsAllFounders recognises the rule of constitutions/managed/resolve.js. Networks of earlier releases lack it.
export const countsAllFounders = (constitution: string) =>
  constitution.includes('if (inFavour * 2 > voters.size + awaited) return "Accepted";')

// awaitedFounders returns those of the inactive members that no proposal has added, or null if that is not known.
async function awaitedFounders(network: string, inactive: string[]): Promise<string[] | null> {
  if (!countsAllFounders(String((await api.node(network, 'gov/service/constitution')).body))) return null
  const added = await table(network, { table: 'public:ccf.gov.synod.added_members', at: '', contains: '', after: '' })
  if (added.reading || added.more || added.stopped || added.first > 1) return null
  return inactive.filter(id => !added.rows?.some(row => row.key === btoa(id)))
}

// useElectorate returns the members who count, and their majority. Unless it is exact, inactive founders may count too.
export function useElectorate(network: string, members: api.Member[]) {
  const inactive = members.filter(m => m.status === 'Accepted' && !isOperator(m)).map(m => m.memberId)
  const { data: awaited } = useQuery({
    queryKey: ['network', network.toLowerCase(), 'awaited founders', inactive],
    enabled: inactive.length > 0,
    refetchInterval: 15_000,
    meta: { aside: true },
    queryFn: () => awaitedFounders(network, inactive),
  })
  const counted = members.filter(m => isVoter(m) || awaited?.includes(m.memberId))
  return { counted, majority: Math.floor(counted.length / 2) + 1, exact: !inactive.length || !!awaited }
}
