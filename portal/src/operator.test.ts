import { expect, test } from 'vitest'
import vectors from '../../constitutions/testdata/operators.json'
import { hidingActions, isOperator, isVoter } from './operator'
import { nameOf } from './titles'

test.each(vectors)('$status member with $data', ({ data, status, operator, voter }) => {
  const member = { status, memberData: JSON.parse(data) }
  expect(isOperator(member)).toBe(operator)
  expect(isVoter(member)).toBe(voter)
  expect(nameOf(member.memberData, '')).toBe(operator ? 'operator' : '')
})

test('the proposal hides only visible operators, and keeps their data', () => {
  const hidden = { is_operator: true, owner: 'us', hidden_from_applications: true }
  const members = [
    { memberId: 'voter' },
    { memberId: 'hidden', memberData: hidden },
    { memberId: 'visible', memberData: { is_operator: true, owner: 'us' } },
  ]
  expect(hidingActions(members)).toEqual([
    { name: 'set_member_data', args: { member_id: 'visible', member_data: hidden } },
  ])
})
