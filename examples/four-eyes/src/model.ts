// The data of the application, as the service stores it and as the page receives it.

/** Who must approve changes to one system. Only the constitution writes it. */
export interface Policy {
  system: string
  organisations: string[]
  /** How many different organisations must approve. */
  required: number
  max_window_minutes: number
  /** The ID of the proposal that set this policy. */
  proposal: string
}

/** A user whom the members have given an organisation and a role. */
export interface Person {
  id: string
  name: string
  organisation: string
  role: 'requester' | 'approver'
}

export interface Decision {
  by: Person
  verdict: 'approve' | 'reject'
  comment: string
  at: string
}

/** A request for one change. Only `decisions` and `outcome` change later. */
export interface ChangeRequest {
  id: string
  change: string
  reason: string
  not_before: string
  not_after: string
  /** The policy at the time of the request. */
  policy: Policy
  by: Person
  at: string
  /** The latest decision of each person. */
  decisions: Decision[]
  outcome?: 'approved' | 'rejected' | 'withdrawn'
}

export type State = NonNullable<ChangeRequest['outcome']> | 'open' | 'expired' | 'outdated'

/** A request as the endpoints return it. */
export interface RequestView extends Omit<ChangeRequest, 'decisions' | 'outcome'> {
  state: State
  decisions: (Decision & { counts: boolean })[]
  approved_by: string[]
  rejected_by: string[]
}

/** What the receipt of an approval proves. Verifiers read it. */
export interface Statement {
  type: 'four-eyes/approval/1'
  id: string
  system: string
  change: string
  not_before: string
  not_after: string
  organisations: string[]
  policy: string
  /** The digest of the statement is public. The salt keeps others from guessing the change. */
  salt: string
}
