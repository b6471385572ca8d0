import { createElement, type ReactNode } from 'react'
import { expect, test, vi } from 'vitest'
import { makeMember } from '../../crypto/keys'
import { renderDerived } from '../../testdata/derived'
import { ProposeReplacement } from './propose_replacement'

const { previewDraft, readService, draft } = vi.hoisted(() => ({
  previewDraft: vi.fn(),
  readService: vi.fn(),
  draft: vi.fn(),
}))
vi.mock('../../api/governance', () => ({ previewDraft }))
vi.mock('../../crypto/db', () => ({ draft, keys: async () => [offered] }))
vi.mock('../../network/replacement', () => ({ readService }))
vi.mock('../../ui/derived', () => import('../../testdata/derived'))
vi.mock('../../ui/ui', async real => ({
  ...(await real()),
  Dialog: (p: { children: ReactNode }) => p.children,
  ProblemView: (p: { error: Error }) => p.error.message,
}))
vi.mock('../../signing/dialog', () => ({
  SignDialog: (p: { make: () => { text: string }; children: ReactNode }) => [p.make().text, p.children],
}))

const bob = await makeMember('bob', false, new Date())
const offered = await makeMember('bob', false, new Date())

function dialog(enforced: boolean): Promise<string> {
  readService.mockResolvedValue({ members: [bob], enforced })
  const props = { n: { name: 'bank', status: {} }, oldId: bob.memberId, invitation: offered }
  return renderDerived(createElement(ProposeReplacement, props as never))
}

test('only the key with which this browser has accepted the replacement needs no call', async () => {
  const own = { memberId: offered.memberId, replaces: bob.memberId }
  for (const accepted of [undefined, { ...own, memberId: 'another' }, { ...own, replaces: 'another' }]) {
    draft.mockResolvedValue(accepted)
    expect(await dialog(true)).toContain('Call bob')
  }
  draft.mockResolvedValue(own)
  expect(await dialog(true)).toContain('is in this browser')
})

test('a constitution without replacements, as that of 0.3.0, gets the same actions with a warning', async () => {
  previewDraft.mockResolvedValue({})
  expect(await dialog(false)).toMatch(/set_member.*remove_member.*until it has joined/s)
  expect(await dialog(true)).not.toContain('until it has joined')
})

test('what such a constitution refuses cannot be signed', async () => {
  previewDraft.mockResolvedValue({ refused: 'Too few members.' })
  const shown = await dialog(false)
  expect(shown).toContain('lower the recovery threshold first')
  expect(shown).not.toContain('set_member')
})
