import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import type { PageProps } from '../network/page'
import { Checklist } from './checklist'
import { ask, type Example } from './example'
import { fourEyes } from './four_eyes'
import { registry } from './registry'

vi.mock('wouter', () => ({ Link: 'a', useLocation: () => [], useRoute: () => [] }))
vi.mock('../network/state', () => ({ ready: () => 1, outage: () => undefined }))
vi.mock('./example', async real => ({ ...(await real()), ask: vi.fn() }))

const page = { n: { name: 'bank', createdAt: 'today', status: {} }, trust: { state: 'pinned' } } as PageProps

function takesPart(example: Example, hasUsers: boolean, hasRealParty?: boolean): boolean {
  const client = new QueryClient()
  const put = (data: unknown, key: string) => client.setQueryData(['network', 'bank', key], data)
  const endpoints = Object.fromEntries(example.paths.map(path => [path, {}]))
  put([], 'members')
  client.setQueryData(['keys'], [])
  put({ status: 'Open', endpoints, hasUsers }, 'first steps')
  client.setQueryData(['sample', 'bank', undefined, true], { hasRealParty })
  client.setQueryData(['checklist of bank today'], { visited: true }) // as 0.3.0 has stored it
  const shown = renderToStaticMarkup(createElement(QueryClientProvider, { client }, createElement(Checklist, page)))
  expect(shown).toContain('Govern together')
  return !shown.includes('Take part yourself')
}

test('taking part in four eyes needs a real user', () => {
  expect([takesPart(fourEyes, false), takesPart(fourEyes, true)]).toEqual([false, true])
})

test.each([
  ['Sample issuer', false],
  ['North', true],
])('taking part in the registry needs a real issuer: %s', async (name, want) => {
  vi.mocked(ask).mockResolvedValue({ issuers: [{ name, subjects: ['sample-01234567'] }] })
  const { hasRealParty } = await registry.find(page.n, [])
  expect(takesPart(registry, !want, hasRealParty)).toBe(want)
})
