import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { ReplacementNotice } from './replacement'

const { useQuery } = vi.hoisted(() => ({ useQuery: vi.fn() }))
vi.mock('@tanstack/react-query', async real => ({ ...(await real()), useQuery }))
vi.mock('../trust/check_code', () => ({ CodeToHear: () => null }))
vi.mock('./rights', () => ({ useRefused: () => ({}) }))

test.each([
  [true, 'The old key is also a user, and stays one.'],
  [false, 'such as a ledger’s administrator, it stays one.'],
])('voters read how to end the old key as a user (found as one: %s)', (isUser, text) => {
  useQuery.mockReturnValue({ data: { found: { name: 'bob', keys: {} }, isUser } })
  const shown = renderToStaticMarkup(createElement(ReplacementNotice, { network: 'bank', actions: [] }))
  expect(shown).toContain(text)
  expect(shown).toContain('add the new key, and remove the old one')
})
