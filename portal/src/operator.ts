// Who is the operator, and who votes, as the managed constitution decides it. Another rule here would
// hide a member who votes. constitutions/testdata/operators.json tests this file, Go and the constitution.
import { own } from './descriptions'

export const isOperator = (m: { memberData?: unknown }): boolean => Boolean(own(m.memberData, 'is_operator'))

export const isVoter = (m: { status: string; memberData?: unknown }): boolean => m.status === 'Active' && !isOperator(m)
