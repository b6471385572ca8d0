import { createElement, type ReactNode } from 'react'
import { expect, test, vi } from 'vitest'
import type { Action } from '../intents'
import { renderDerived } from '../testdata/derived'
import { MemberChangeDialog, confirmRaise, setThreshold } from './member_change'

const { proposedMargins, fromNode } = vi.hoisted(() => ({ proposedMargins: vi.fn(), fromNode: vi.fn() }))
vi.mock('../api/margins', async real => ({ ...(await real()), proposedMargins }))
vi.mock('../signing/subject', () => ({ fromNode }))
vi.mock('../ui/derived', () => import('../testdata/derived'))
vi.mock('../signing/dialog', () => ({
  SignDialog: (p: { make: () => { text: string }; confirm: ReactNode }) => [p.make().text, p.confirm],
}))

const nodeHas = (recoveryThreshold: number) =>
  fromNode.mockResolvedValue(JSON.stringify({ configuration: { recoveryThreshold } }))

function dialog(...actions: Action[]): Promise<string> {
  proposedMargins.mockResolvedValue({ now: { threshold: 1 }, fit: 2 })
  return renderDerived(createElement(MemberChangeDialog, { n: { name: 'bank', status: {} }, actions } as never))
}

test('an admission raises the threshold', async () => {
  nodeHas(1)
  expect(await dialog({ name: 'set_member' })).toMatch(/set_recovery_threshold.*trigger_ledger_rekey/s)
  await expect(confirmRaise('bank', 2)).resolves.toBe(1)
})

test('the server cannot pass off a lower threshold as a higher one', async () => {
  nodeHas(4)
  expect(await dialog({ name: 'set_member' })).not.toContain('threshold')
  expect(await dialog({ name: 'remove_member' })).toContain('from 4 to 2')
  await expect(confirmRaise('bank', 2)).rejects.toThrow('already requires 4 shares')
})

test('without a node, the threshold stays', async () => {
  fromNode.mockRejectedValue(new Error('No tunnel.'))
  const shown = await dialog({ name: 'set_member' })
  expect(shown).not.toContain('set_recovery_threshold')
  expect(shown).toContain('stays as it is')
})

test('the server cannot override the threshold that a member has typed', async () => {
  nodeHas(1)
  expect((await dialog(setThreshold(5))).match(/set_recovery_threshold/g)).toHaveLength(1)
})
