import { expect, test } from 'vitest'
import type { Backup, Network } from '../../api/portal'
import { lackOf, outliving, unsaved } from './deletion'

const whole = { share: 'a', at: '2026-05-02T00:00:00Z' }
const continuous = { ...whole, continual: true }
const lack = (last?: Backup, listed?: Backup[]) => lackOf(outliving('2026-05-01T00:00:00Z', last, listed))

test('a deletion warns unless a backup that can be restored stays', () => {
  expect(lack(whole, [whole])).toBe('')
  expect(lack(continuous, [])).toBe('')
  expect(lack(undefined, [{ ...whole, at: '2026-04-30T00:00:00Z' }])).toBe('has no backup')
  expect(lack(whole, [])).toBe('has no backup')
  expect(lack({ ...whole, noRecoveryShares: true })).toMatch('can be restored')
  expect(lack(continuous, [{ ...continuous, damage: 'a file is missing' }])).toMatch('can be restored')
})

test('a deletion counts the transactions after the newest backup that can be restored', () => {
  const status = { committedSeqno: 30 } as Network['status']
  const older = { ...whole, seqno: 20 }
  const newer = { share: 'b', at: '2026-05-03T00:00:00Z', seqno: 30 }
  expect(unsaved(status, [older, newer])).toBe(0)
  expect(unsaved(status, [older, { ...newer, damage: 'a file is missing' }])).toBe(10)
})
