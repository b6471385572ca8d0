// The tasks of a network whose private data opens with too few recovery shares.
import { useQuery } from '@tanstack/react-query'
import type { ReadersAnswer } from '../../../generated/schema'
import type { MarginsReport } from '../../api/margins'
import { readersQuery } from '../../api/readers'
import type { Attention } from '../../network/state'
import { plain } from '../../ui/ui'

// marginTasks has a task for each warning. A warning that a higher threshold would end leads to that proposal.
export function marginTasks(network: string, report?: MarginsReport): Attention[] {
  const members = `/networks/${network}/members`
  return (report?.warnings ?? []).map(text => {
    const offers = report?.fit && text.includes('Raise the recovery threshold')
    return {
      tone: 'attention',
      text: plain(text),
      to: offers ? `${members}?raise=${report.fit}` : members,
      action: offers ? `Propose to require ${report.fit} shares` : 'See the members',
    }
  })
}

// rekeyTasks has a task if the present ledger secret also has earlier shares with a lower threshold.
export function rekeyTasks(network: string, answer?: ReadersAnswer): Attention[] {
  const sets = (answer?.shares ?? []).filter(set => set.when === 'now') // the newest comes first
  if (!sets.some(set => set.threshold < sets[0]!.threshold)) return []
  const text = 'Members have raised the recovery threshold, but the earlier shares still open new data.'
  const to = `/networks/${network}/proposals/new?action=trigger_ledger_rekey`
  return [{ tone: 'attention', text, to, action: 'Propose a new ledger secret' }]
}

export function useRekeyTasks(network: string, up: boolean): Attention[] {
  const q = useQuery({ ...readersQuery(network), enabled: up, meta: { aside: true } })
  return rekeyTasks(network, q.data)
}
