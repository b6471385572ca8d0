import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement, type ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { propose } from '../intents'
import { SignDialog } from './dialog'
import { toSign, type ToSign } from './message'

const { previewDraft, run } = vi.hoisted(() => ({ previewDraft: vi.fn(), run: vi.fn(async () => false) }))
vi.mock('../trust/tasks', async real => ({ ...(await real()), run }))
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

test('a constitution that may give the operator a vote needs a choice', async () => {
  previewDraft.mockResolvedValue({ lasting: [] })
  const ASKS = 'Propose it all the same'
  const ONLY_WAITS = /disabled[^>]*>Propose only/
  const [unchecked, harmless] = await dialogs('set_constitution')
  expect(unchecked).toMatch(ONLY_WAITS)
  expect(harmless).not.toMatch(ONLY_WAITS)
  expect(harmless).not.toContain(ASKS)
  run.mockResolvedValueOnce(true).mockRejectedValueOnce(new Error('No node responds.'))
  for (const said of ['would give the operator of the nodes a vote', 'Cannot check whether the operator']) {
    const [, after] = await dialogs('set_constitution')
    expect(after).toContain(said)
    expect(after).toContain(ASKS)
    expect(after).toMatch(WAITS)
    expect(after).toMatch(ONLY_WAITS)
  }
})

test('a proposal or a vote that removes the only copy of some history needs a choice', () => {
  const client = new QueryClient()
  const subject = JSON.stringify({ actions: [{ name: 'remove_node', args: { node_id: 'a' } }] })
  const draw = (health: string, otherFrom: number, kind: string, text: string) => {
    const nodes = [
      { ordinal: 0, nodeId: 'a', health, ledgerFrom: 1 },
      { ordinal: 1, nodeId: 'b', health: 'Ok', ledgerFrom: otherFrom },
    ]
    client.setQueryData(['network', 'bank'], { status: { nodes } })
    const make = () => ({ kind, text, path: '' }) as ToSign
    const props = { network: 'bank', title: '', open: true, make, subject, onClose() {}, onDone() {} }
    return renderToStaticMarkup(createElement(QueryClientProvider, { client }, createElement(SignDialog, props)))
  }
  const ballot = (vote: boolean) => JSON.stringify({ ballot: `export function vote() { return ${vote} }` })
  const ASKS = 'Remove it all the same'
  expect(draw('Ok', 50, 'proposal', subject)).toContain(ASKS)
  expect(draw('Ok', 50, 'proposal', subject)).toMatch(WAITS)
  expect(draw('Ok', 1, 'proposal', subject)).not.toMatch(WAITS)
  expect(draw('Unknown', 50, 'proposal', subject)).not.toMatch(WAITS)
  expect(draw('Ok', 50, 'ballot', ballot(true))).toMatch(/disabled[^>]*>Sign and send/)
  expect(draw('Ok', 50, 'ballot', ballot(false))).not.toMatch(/disabled[^>]*>Sign and send/)
})
