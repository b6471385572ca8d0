import { expect, test } from 'vitest'
import type { Backup } from '../../api/portal'
import { lackOf, outliving } from './deletion'

const whole = { share: 'a' } as Backup
const continuous = { ...whole, continual: true }
const lack = (last?: Backup, listed?: Backup[]) => lackOf(outliving(last, listed))

test('a deletion warns unless a backup that can be restored stays', () => {
  expect(lack(whole, [whole])).toBe('')
  expect(lack(continuous, [])).toBe('')
  expect(lack(undefined, [whole])).toBe('has no backup')
  expect(lack(whole, [])).toBe('has no backup')
  expect(lack({ ...whole, noRecoveryShares: true })).toMatch('can be restored')
  expect(lack(continuous, [{ ...continuous, damage: 'a file is missing' }])).toMatch('can be restored')
})
