// The next step of a recovery, and the members who have to take it.
import type { Member, Network } from '../../api/portal'
import { memberName } from '../../network/members'
import { isOperator } from '../../operator'
import { quorumLost } from '../../network/state'

export interface Recovering {
  service_status: string
  recovery_count: number
  recovery_threshold: number
  members: Record<string, boolean>
  recovered_after: string
  last_recovered_seqno?: number
  recovery_target_seqno?: number
  resume_waits_for?: number
}

export interface Next {
  text: string
  who: string[] // names of the members who have to act
  act?: 'propose' | 'vote' | 'share' | 'follow'
}

// nextStep derives it from the recovery status of a node: undefined if no node responds, null if
// the service has never been recovered. ballots are those on the open proposal to open the
// service, if there is one.
export function nextStep(
  n: Network,
  s: Recovering | null | undefined,
  members: Member[],
  ballots?: Record<string, string>,
): Next | undefined {
  if (quorumLost(n)) return undefined // the page shows the loss and how to recover
  const begun = s && s.service_status !== 'Open'
  if (!begun && (n.operation?.kind === 'recover' || (n.operation && !s)))
    return {
      text: 'An operation is running. If it recovers the service, members can act as soon as the nodes respond.',
      who: [],
      act: 'follow',
    }
  if (!s) return undefined
  const active = members.filter(m => m.status === 'Active')
  const people = active.filter(m => !isOperator(m))
  const names = (all: Member[]) => all.map(m => memberName(m, m.memberId)).sort((a, b) => a.localeCompare(b))
  const asked = n.status.conditions?.some(c => c.type === 'WaitingForMembers' && c.status === 'True')
  if (s.service_status === 'Recovering') {
    const holders = active.filter(m => m.publicEncryptionKey)
    if (s.resume_waits_for !== undefined)
      return { text: 'The service resumes by itself from the sealed secrets of its nodes. Nothing to do.', who: [] }
    if (!asked && holders.length > 0 && holders.every(isOperator))
      return { text: 'No member holds a recovery share, so the service opens by itself. Nothing to do.', who: [] }
    if (!ballots)
      return {
        text: 'Nobody has voted to open the service yet.',
        who: names(people),
        act: 'propose',
      }
    return {
      text: 'The service needs more votes to open.',
      who: names(people.filter(m => !ballots[m.memberId])),
      act: 'vote',
    }
  }
  if (s.service_status === 'WaitingForRecoveryShares') {
    const missing = people.filter(m => s.members[m.memberId] === false)
    const left = s.recovery_threshold - Object.values(s.members).filter(Boolean).length
    if (left <= 0 || !missing.length)
      return {
        text: 'Enough recovery shares were submitted. The nodes decrypt the private data, then the service opens by itself.',
        who: [],
      }
    return {
      text: `Members have accepted the proposal. ${left === 1 ? 'One more recovery share is' : `${left} more recovery shares are`} needed.`,
      who: names(missing),
      act: 'share',
    }
  }
  return { text: 'The service is open. Nothing to do.', who: [] }
}
