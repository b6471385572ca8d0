import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import rounds from '../../../examples/shared-risk/constitution/rounds.js?raw'
import { presentRows, type Row } from '../api/application'
import type { PageProps } from '../network/page'
import { Checklist } from './checklist'
import { sharedRisk } from './shared_risk'

vi.mock('wouter', () => ({ Link: 'a', useLocation: () => [], useRoute: () => [] }))
vi.mock('../api/application')
vi.mock('../network/state', () => ({ ready: () => 1, outage: () => undefined }))

function checklist(constitution: string) {
  const client = new QueryClient()
  const put = (data: unknown, ...key: string[]) => client.setQueryData(['network', 'risk', ...key], data)
  const endpoints = Object.fromEntries(sharedRisk.paths.map(path => [path, {}]))
  put([], 'members')
  client.setQueryData(['keys'], [])
  client.setQueryData(['sample', 'risk', undefined, true], {})
  put({ status: 'Open', endpoints }, 'first steps')
  put(constitution, 'present', 'constitution')
  client.setQueryData(['checklist of risk today'], {})
  const page = { n: { name: 'risk', createdAt: 'today', status: {} }, trust: { state: 'pinned' } } as PageProps
  return renderToStaticMarkup(createElement(QueryClientProvider, { client }, createElement(Checklist, page)))
}

test('sample banks are not offered to the example of 0.2.0, which refuses their round', () => {
  expect(checklist(rounds)).toContain('Add sample data')
  const old = checklist("actions.set('open_round', {})")
  expect(old).toContain('First steps')
  expect(old).not.toContain('Add sample data')
})

test.each([
  [[{ state: 'open', sample: true }], [], ['set_user', 'set_privacy_budget', 'open_round']],
  [[{ state: 'closed' }], [0], ['set_user', 'open_round']],
  [[{ state: 'open' }], [4], ['set_user']],
])('a first bank proposes only what is missing: rounds %j, budget %j', async (present, budget, want) => {
  vi.mocked(presentRows).mockImplementation(async (_, table) =>
    (table.endsWith('budget') ? budget : present).map(value => ({ value: btoa(JSON.stringify(value)) }) as Row),
  )
  expect(Object.keys(await sharedRisk.participation!('risk', 'North'))).toEqual(want)
})
