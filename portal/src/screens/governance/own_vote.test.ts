import { expect, test } from 'vitest'
import type { Tally } from '../../network/tally'
import { ownVoteOf, whyTooLate } from './own_vote'

test('a member reads its own side, and none that the tally does not have yet', () => {
  const tally = { for: [{ memberId: 'a' }], against: [{ memberId: 'b' }], missing: [{ memberId: 'c' }] } as Tally
  expect(['a', 'b', 'c'].map(id => ownVoteOf(id, tally))).toEqual([
    'You have voted for this proposal',
    'You have voted against this proposal',
    'You have voted',
  ])
})

test.each([
  ['Accepted', 'have accepted'],
  ['Rejected', 'have rejected'],
  ['Withdrawn', 'has withdrawn'],
  ['Failed', 'has failed'],
  ['Dropped', 'Another change'],
  ['Open', 'has ended'],
])('a vote that comes after the state %s is told why', (state, why) => expect(whyTooLate(state)).toContain(why))
