import { expect, test } from 'vitest'
import type { Backup } from '../../api/portal'
import { lackOf, outliving } from './deletion'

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
