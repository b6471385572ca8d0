import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import type { Backup, Network } from '../../api/portal'
import { leavesNone } from './backup_deletion'
import { FinalBackup, lackOf, outliving, unsaved } from './deletion'

const whole = { share: 'a', at: '2026-05-02T00:00:00Z' }
const continuous = { ...whole, continual: true }
const lack = (last?: Backup, listed?: Backup[]) => lackOf(outliving(last, listed))

test('a deletion warns unless a backup that can be restored stays', () => {
  expect(lack(whole, [whole])).toBe('')
  expect(lack(continuous, [continuous])).toBe('')
  expect(lack(undefined, [{ ...whole, networkDeleted: true }])).toBe('has no backup')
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

test('deleting backups warns unless one of the same network can still be restored', () => {
  const other = { ...whole, share: 'b' }
  expect(leavesNone([whole], [whole, other])).toBe(false)
  for (const useless of [{ damage: 'a file is missing' }, { noRecoveryShares: true }, { networkDeleted: true }])
    expect(leavesNone([whole], [whole, { ...other, ...useless }])).toBe(true)
  expect(leavesNone([whole, other], [whole, other])).toBe(true)
})

test('a deletion promises no final backup while disks are kept', () => {
  const says = (conditions: object[]) =>
    renderToStaticMarkup(createElement(FinalBackup, { n: { status: { conditions } } as Network, days: 7 }))
  expect(says([])).toContain('you can restore')
  const refused = says([{ type: 'DisksKept', status: 'True', message: 'keep networks/bank/unread' }])
  expect(refused).toContain('networks/bank/unread')
  expect(refused).not.toContain('you can restore')
})
