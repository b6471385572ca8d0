// What a member reads of its own vote, and of a message that came too late. The managed service reports all of it.
import { endingOf, groupsOf, type Tally } from '../../network/tally'

const sides: Record<string, string> = { For: ' for this proposal', Against: ' against this proposal' }

// ownVoteOf is for a member whose ballot the proposal has. The tally can lag behind.
export function ownVoteOf(memberId: string, tally?: Tally): string {
  const group = tally && groupsOf(tally).find(g => g.voters.some(v => v.memberId === memberId))
  return `You have voted${sides[group?.label ?? ''] ?? ''}`
}

const endings: Record<string, string> = {
  Accepted: 'The votes of other members have accepted the proposal meanwhile.',
  Rejected: 'The votes of other members have rejected the proposal meanwhile.',
  Withdrawn: 'Its proposer has withdrawn the proposal meanwhile.',
  Failed: 'The proposal has failed meanwhile, and nothing was changed.',
}

// whyTooLate takes the state 'Open' for a proposal that the service has removed, before the ledger says how it has ended.
export const whyTooLate = (state: string) =>
  (Object.hasOwn(endings, state) ? endings[state] : undefined) ??
  `The proposal has ended meanwhile. ${endingOf(state) ?? ''}`.trim()
