// A decided proposal folds what only voters have to compare.
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import type { Action } from '../intents'
import { ActionList, withShortKeys } from './changes'

const state = vi.hoisted(() => ({ read: {} }))
vi.mock('../ui/derived', () => ({ useDerived: () => ({ value: state.read }) }))
vi.mock('../network/described', () => ({
  ActionHeading: () => 'heading',
  ActionDescription: () => null,
  ArgumentName: () => null,
}))
vi.mock('../network/replacement', () => ({
  ReplacementNotice: () => null,
  useReplacement: (_: string, actions: Action[]) => ({ data: { found: actions.length === 2 } }),
}))

const ID = 'ab'.repeat(32)

function unfolded(names: string[], how: object): string {
  const items = [{ name: 'next_service_identity', value: `certificate of "bank", key ${ID}` }]
  state.read = { actions: names.map(name => ({ action: { name }, items })), rest: [] }
  const list = createElement(ActionList, { network: 'bank', text: '', names: {}, open: false, ...how })
  return renderToStaticMarkup(list).replace(/<details>.*<\/details>/s, '')
}

test('a decided replacement folds its two actions', () => {
  expect(unfolded(['set_member', 'remove_member'], {})).toBe('')
  expect(unfolded(['set_member'], {})).toContain('heading')
})

test.each(['transition_service_to_open', 'set_user', 'set_member', 'pay'])(
  '%s shows its arguments until it is decided',
  name => {
    const names = [name]
    expect(unfolded(names, { open: true })).toContain(ID)
    expect(unfolded(names, { onShown: () => undefined })).toContain(ID)
    expect(unfolded(names, {})).not.toContain(ID)
  },
)

test('namesakes have short IDs, if those tell them apart', () => {
  const shown = (...ids: string[]) =>
    withShortKeys(ids.map(id => ({ what: `Member Carol (key "${id}")`, old: '', new: '' }))).map(f => f.what)
  expect(shown(ID, 'cd'.repeat(32))).toEqual(['Member Carol (abababababababab…)', 'Member Carol (cdcdcdcdcdcdcdcd…)'])
  expect(shown(ID, `${ID.slice(0, -1)}0`)[0]).toContain(ID)
})
