// Who is the operator, and who votes, as the managed constitution decides it. Another rule here would
// hide a member who votes. constitutions/testdata/operators.json tests this file, Go and the constitution.
import { own } from './descriptions'

export const isOperator = (m: { memberData?: unknown }): boolean => Boolean(own(m.memberData, 'is_operator'))

export const isVoter = (m: { status: string; memberData?: unknown }): boolean => m.status === 'Active' && !isOperator(m)

// hidingActions returns the actions that hide each operator whom applications still see.
export const hidingActions = (members: { memberId: string; memberData?: unknown }[]) =>
  members
    .filter(m => isOperator(m) && own(m.memberData, 'hidden_from_applications') !== true)
    .map(m => ({
      name: 'set_member_data',
      args: { member_id: m.memberId, member_data: { ...(m.memberData as object), hidden_from_applications: true } },
    }))
