import { expect, test } from 'vitest'
import { taskKey } from './state'
import { linesOf, openVotes, type Tasks } from './todo'

const votes = { for: [{ memberId: 'a', name: 'alice' }], against: [], missing: [{ memberId: 'b', name: 'bob' }] }
const all: Tasks = {
  memberIds: ['a', 'b'],
  tasks: [
    { kind: 'vote', memberIds: ['b'], text: '', command: '', proposalId: 'p', votes },
    { kind: 'members', memberIds: ['b'], text: 'Sign', command: 'trust sign' },
    { kind: 'keeper', memberIds: ['a'], text: 'Blocked', command: 'keeper accept' },
  ],
}
const tally = '. For: alice. Missing: bob. /proposals/p'

test.each([
  ['a', 0, [`${tally} See the votes`, 'key: Blocked: synod keeper accept /recovery Keepers']],
  ['b', 1, [`${tally} Review and vote`, 'key: Sign /trust?sign-members Review the members']],
  ['stranger', 1, [`${tally} Review and vote`]],
])('the key %s sees its own tasks', (memberId, count, want) => {
  const keys = [{ memberId, label: 'key' }]
  const lines = linesOf('bank', all, keys).map(l => `${l.text} ${l.to!.replace('/networks/bank', '')} ${l.action}`)
  expect(lines).toEqual(want)
  expect(openVotes(all, keys)).toBe(count)
})

test('a task keeps its element, and no other task gets it, when the list changes', () => {
  const keysOf = (...pages: string[]) => {
    const tasks = pages.map(to => ({ tone: 'attention' as const, text: '', to }))
    return tasks.map((_, i) => taskKey(tasks, i))
  }
  const [vote, ...others] = keysOf('/proposals/p', '/recovery', '/recovery')
  expect(new Set([vote, ...others]).size).toBe(3)
  expect(keysOf('/recovery', '/recovery')).toEqual(others)
})
