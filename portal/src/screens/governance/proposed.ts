import type { Reply } from '../../api/http'
import type { Proposal } from '../../api/portal'

// outcomeOf says what has become of a new proposal. The proposer's own vote can be enough.
export function outcomeOf(r: Reply<unknown>): string {
  const state = (r.body as Proposal).proposalState
  return state === 'Open' ? 'Proposal submitted. Members can vote for it under Proposals.' : `The proposal is ${state}.`
}
