import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import rounds from '../../../examples/shared-risk/constitution/rounds.js?raw'
import type { PageProps } from '../network/page'
import { Checklist } from './checklist'
import { sharedRisk } from './shared_risk'

vi.mock('wouter', () => ({ Link: 'a' }))
vi.mock('../network/state', () => ({ ready: () => 1, outage: () => undefined }))

function checklist(constitution: string) {
  const client = new QueryClient()
  const put = (data: unknown, ...key: string[]) => client.setQueryData(['network', 'risk', ...key], data)
  put(Object.fromEntries(sharedRisk.paths.map(path => [path, {}])), 'endpoints')
  put([], 'members')
  put({ status: 'Open' }, 'first steps')
  put(constitution, 'present', 'constitution')
  client.setQueryData(['checklist of risk today'], {})
  const page = { n: { name: 'risk', createdAt: 'today', status: {} }, trust: { state: 'pinned' } } as PageProps
  return renderToStaticMarkup(createElement(QueryClientProvider, { client }, createElement(Checklist, page)))
}

test('sample banks are not offered to the example of 0.2.0, which refuses their round', () => {
  expect(checklist(rounds)).toContain('Add sample data')
  const old = checklist("actions.set('open_round', {})")
  expect(old).toContain('Get started')
  expect(old).not.toContain('Add sample data')
})
