import { expect, test } from 'vitest'
import reports from '../../../../internal/consortium/margins/testdata/reports.json'
import { marginTasks, rekeyTasks } from './share_tasks'

test('one share for two holders is a task that offers the proposal', () => {
  expect(marginTasks('bank', reports['no change'])).toMatchObject([
    { action: 'See the members', to: '/networks/bank/members' },
    { action: 'Propose to require 2 shares', to: '/networks/bank/members?raise=2' },
  ])
})

test('earlier shares are a task only while they open new data', () => {
  const tasks = (...sets: [string, number][]) =>
    rekeyTasks('bank', { shares: sets.map(([when, threshold]) => ({ when, threshold })) } as never)
  expect(tasks(['now', 2], ['now', 1])).toMatchObject([{ action: 'Propose a new ledger secret' }])
  expect(tasks(['now', 2], ['earlier', 1])).toEqual([])
  expect(tasks()).toEqual([])
})
