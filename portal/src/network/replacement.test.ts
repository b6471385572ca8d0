import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { ReplacementNotice } from './replacement'

const { useQuery } = vi.hoisted(() => ({ useQuery: vi.fn() }))
vi.mock('@tanstack/react-query', async real => ({ ...(await real()), useQuery }))
vi.mock('../trust/check_code', () => ({ CodeToHear: () => null }))
vi.mock('./rights', () => ({ useRefused: () => ({}) }))

test.each([true, false])('voters read what the new key gets as a user (doubtful: %s)', isDoubtful => {
  const user = { takes: 'ab', removes: ['ab'], roles: ['Administrator'] }
  useQuery.mockReturnValue({ data: { found: { name: 'bob', keys: {}, user }, isDoubtful } })
  const shown = renderToStaticMarkup(createElement(ReplacementNotice, { network: 'bank', actions: [] }))
  expect(shown).toMatch(/takes its place as a user.*Administrator/)
  expect(shown.includes('a user with another key')).toBe(isDoubtful)
})
