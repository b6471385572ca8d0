// The rules: which decisions count, and in which state a request is.
import type { ChangeRequest, Decision, RequestView, State } from './model'
import { today } from './people'
import { policies } from './store'

export function stateOf(request: ChangeRequest): State {
  if (request.outcome !== undefined) return request.outcome
  if (Date.now() >= Date.parse(request.not_after)) return 'expired'
  // People decided under the old policy, and for this requester. Their decisions do not carry over.
  const samePolicy = policies.get(request.policy.system)?.proposal === request.policy.proposal
  return samePolicy && today(request.by) !== undefined ? 'open' : 'outdated'
}

/** Members can cancel the decisions of a stolen key by removing its user. */
const stillCounts = (decision: Decision) => today(decision.by)?.role === 'approver'

/** Organisations count, not people. One person's rejection outweighs the approvals of colleagues. */
function tally(request: ChangeRequest, decisions: Decision[]) {
  const said = (organisation: string, verdict: Decision['verdict']) =>
    decisions.some(decision => decision.by.organisation === organisation && decision.verdict === verdict)
  const { organisations } = request.policy
  return {
    approved_by: organisations.filter(name => said(name, 'approve') && !said(name, 'reject')),
    rejected_by: organisations.filter(name => said(name, 'reject')),
  }
}

/** The request with one more decision, and with its outcome if this decides it. */
export function withDecision(request: ChangeRequest, decision: Decision): ChangeRequest {
  const decisions = [...request.decisions.filter(earlier => earlier.by.id !== decision.by.id), decision]
  const counted = decisions.filter(stillCounts)
  const { approved_by, rejected_by } = tally(request, counted)
  const { organisations, required } = request.policy
  // The removal of a person who rejected can leave enough approvals. A rejection must not issue them.
  const approved = decision.verdict === 'approve' && approved_by.length >= required
  // A decided request keeps the decisions that decided it, whatever happens to their people later.
  if (approved) return { ...request, decisions: counted, outcome: 'approved' }
  if (organisations.length - rejected_by.length < required) {
    return { ...request, decisions: counted, outcome: 'rejected' }
  }
  return { ...request, decisions }
}

export function view(request: ChangeRequest): RequestView {
  const { outcome, ...shown } = request
  const decided = outcome === 'approved' || outcome === 'rejected'
  const decisions = request.decisions.map(decision => ({ ...decision, counts: decided || stillCounts(decision) }))
  const counted = decisions.filter(decision => decision.counts)
  return { ...shown, state: stateOf(request), decisions, ...tally(request, counted) }
}
