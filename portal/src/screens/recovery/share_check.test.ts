// The operator announces each new identity, and no check precedes the pin. So a pinned one may be the operator's own service.
import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement, type ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import type { Anchor, Digests } from '../../crypto/anchor'
import type { Pin } from '../../crypto/db'
import { CheckRecovery, SharedKey, Statement } from './share_check'
import { keepAnchor } from '../../signing/message'

const state = vi.hoisted(() => ({ pin: {} as Pin, reported: {} as Anchor, meanwhile: [] as Pin[] }))
vi.mock('../../crypto/db', () => ({ pin: async () => state.pin, putPin: async (p: Pin) => void (state.pin = p) }))
vi.mock('../../api/portal', () => ({ GOV: '', nodeOrNone: async () => ({ anchor: state.reported }) }))
vi.mock('../../signing/subject', () => ({
  fromNode: async () => {
    state.pin = state.meanwhile.pop() ?? state.pin
    return JSON.stringify({ anchor: state.reported })
  },
}))
vi.mock('../../ui/ui', async real => ({ ...(await real()), Dialog: (p: { children: ReactNode }) => p.children }))

const at = (committed: string, service_key: string) => ({ committed, service_key, hardware: true }) as Anchor

test.each([
  ['one earlier identity', ['aa'], 'aa', 'aa'],
  ['one, without an anchor', ['aa'], undefined, 'aa'],
  ['a later one has given an anchor', ['aa', 'bb'], 'bb', ''],
  ['a later one has given none', ['aa', 'bb'], 'aa', ''],
  ['two, without an anchor', ['aa', 'bb'], undefined, ''],
])('only the member chooses between lost services: %s', (_, keys, anchored, want) => {
  const pin = { key: 'cc', before: keys.map(key => ({ key, until: 0 })), anchor: anchored && at('2.9', anchored) }
  const shown = renderToStaticMarkup(createElement(CheckRecovery, { pin, withheld: { verdict: {} } } as never))
  expect(/<input[^>]* value="([^"]*)"/.exec(shown)?.[1]).toBe(want)
})

test.each(['4.11', '4.9'])('the anchor %s of a new identity is kept beside that of the lost one', async committed => {
  state.pin = { key: 'bb', anchor: at('2.10', 'aa') } as Pin
  state.reported = at(committed, 'bb')
  await keepAnchor('bank')
  expect([state.pin.anchor, state.pin.earlierAnchors]).toEqual([at(committed, 'bb'), [at('2.10', 'aa')]])
})

test.each([true, false])('only an anchor that the verifier returns vouches for the tables: %s', vouches => {
  const groups = ['constitution', 'members', 'join_policy', 'rules', 'application', 'users', 'shares']
  const tables = Object.fromEntries(groups.map(g => [g, g])) as unknown as Digests
  const seen = vouches ? { ...at('2.9', 'aa'), tables } : undefined
  const checked = { digest: 'd', previous: { service_key: 'aa', last: '2.9' }, tables, ceiling: true, seen }
  const shown = renderToStaticMarkup(createElement(Statement, { checked }))
  expect({ vouches: shown.includes('as you saw it last'), warns: shown.includes('has no anchor') }).toEqual({
    vouches,
    warns: !vouches,
  })
})

test.each([
  [undefined, 'a', false],
  ['a', 'a', false],
  ['a', 'b', true],
  ['a', undefined, true],
])('access tables that were %s and are %s have changed: %s', (was, is, changed) => {
  const seen = { ...at('2.9', 'aa'), tables: { access: was } as Digests }
  const tables = { access: is } as Digests
  const checked = { digest: 'd', previous: { service_key: 'aa', last: '2.9' }, tables, ceiling: true, seen }
  const shown = renderToStaticMarkup(createElement(Statement, { checked }))
  expect([shown.includes('Access tables'), shown.includes('changed since')]).toEqual([true, changed])
})

test('an answer that was delayed until the next pin gives that identity no anchor', async () => {
  state.pin = { key: 'bb', at: 1, anchor: at('2.10', 'aa') } as Pin
  state.meanwhile = [{ ...state.pin, key: 'aa', at: 2 }]
  state.reported = at('2.11', 'aa')
  await keepAnchor('bank')
  expect(state.pin.anchor).toEqual(at('2.10', 'aa'))
})

test('a deleted network gets a note instead of the warning of a shared key', () => {
  const client = new QueryClient()
  const draw = () =>
    renderToStaticMarkup(createElement(QueryClientProvider, { client }, createElement(SharedKey, { others: ['copy'] })))
  expect(draw()).toContain('another network too: copy')
  client.setQueryData(['summary'], { networks: [{ name: 'Copy' }] })
  expect(draw()).toContain('another network too: copy')
  client.setQueryData(['summary'], { networks: [{ name: 'bank' }] })
  expect(draw()).not.toContain('s-attention')
  expect(draw()).toContain('copy, which the managed service no longer lists')
})
