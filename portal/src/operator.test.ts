import { expect, test } from 'vitest'
import vectors from '../../constitutions/testdata/operators.json'
import { isOperator, isVoter } from './operator'
import { nameOf } from './titles'

test.each(vectors)('$status member with $data', ({ data, status, operator, voter }) => {
  const member = { status, memberData: JSON.parse(data) }
  expect(isOperator(member)).toBe(operator)
  expect(isVoter(member)).toBe(voter)
  expect(nameOf(member.memberData, '')).toBe(operator ? 'operator' : '')
})
