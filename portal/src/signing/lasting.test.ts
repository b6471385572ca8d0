import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement, type ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { propose } from '../intents'
import { SignDialog } from './dialog'
import { toSign } from './message'

const { previewDraft } = vi.hoisted(() => ({ previewDraft: vi.fn() }))
vi.mock('../api/governance', () => ({ previewDraft }))
vi.mock('../api/live', () => ({ useLostAt: () => 0 }))
vi.mock('../network/rights', () => ({ useRefused: () => ({}) }))
vi.mock('../ui/derived', () => ({ useDerived: () => ({ value: { message: {} } }) }))
vi.mock('../ui/ui', async real => ({ ...(await real()), Dialog: (p: { children: ReactNode }) => p.children }))
vi.mock('./subject', () => ({ useSubject: () => ({ settled: true }) }))
vi.mock('./signer', () => ({
  useSigner: () => ({ signer: { memberId: 'ab', key: { label: 'alice' } }, keys: [{}] }),
  SignerChoice: () => null,
}))

// dialogs returns the dialog for an action, before and after the server has responded.
async function dialogs(name: string) {
  const client = new QueryClient({ defaultOptions: { queries: { retryOnMount: false } } })
  const make = () => toSign('proposal', propose(undefined, [{ name }]))
  const dialog = createElement(SignDialog, { network: 'bank', title: '', open: true, make, onClose() {}, onDone() {} })
  const draw = () => renderToStaticMarkup(createElement(QueryClientProvider, { client }, dialog))
  const before = draw()
  for (const q of client.getQueryCache().getAll()) await q.fetch().catch(() => undefined)
  return [before, draw()]
}

const WAITS = /disabled[^>]*>Propose and accept/

test('a proposer reads what members could not undo before the vote', async () => {
  previewDraft.mockResolvedValue({ lasting: ['Nobody could recover.'] })
  const [before, after] = await dialogs('remove_member')
  expect(after).toContain('Nobody could recover.')
  expect(before).toMatch(WAITS)
  expect(after).not.toMatch(WAITS)
  expect((await dialogs('set_user'))[0]).not.toMatch(WAITS)
})

test('a failed preview is shown, and does not block the vote', async () => {
  previewDraft.mockRejectedValue(new Error('No node responds.'))
  const [, after] = await dialogs('set_constitution')
  expect(after).toContain('No node responds.')
  expect(after).not.toMatch(WAITS)
})
