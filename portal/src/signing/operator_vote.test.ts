import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { utf8 } from '../crypto/bytes'
import type { Reader } from '../trust/node'
import { run } from '../trust/tasks'

vi.mock('../verify/verifier', () => import('../crypto/testdata/browser'))

// rules returns enough of a shipped constitution to recognise who votes.
const rules = (name: string): string =>
  readFileSync(join(__dirname, '../../../constitutions', name, 'resolve.js'), 'utf8')

function gives(present: string, proposed: string, memberData: object): Promise<boolean> {
  const members = JSON.stringify({ value: [{ memberId: 'ab', status: 'Active', memberData }] })
  const read: Reader = async path => ({ status: 200, body: utf8(path.includes('members') ? members : rules(present)) })
  const proposal = JSON.stringify({ actions: [{ name: 'set_constitution', args: { constitution: rules(proposed) } }] })
  return run('givesOperatorAVote', { proposal }, read)
}

test('the browser itself finds the rules that would give the operator a vote', async () => {
  const operator = { is_operator: true }
  expect(await gives('managed', 'default', operator)).toBe(true)
  expect(await gives('managed', 'managed', operator)).toBe(false)
  expect(await gives('managed', 'default', {})).toBe(false)
  expect(await gives('default', 'veto', operator)).toBe(false)
})
