import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createElement, type ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import type { PageProps } from '../../network/page'
import { Tasks } from './tasks'

vi.mock('wouter', () => ({ Link: 'a', useRoute: () => [] }))
vi.mock('../../app/lazy', () => ({ lazyPage: () => (p: { otherwise: ReactNode }) => p.otherwise }))

const page = {
  n: { name: 'bank', status: { nodes: [{ health: 'Ok', role: 'Primary' }], lastBackup: {} } },
  trust: { state: 'pinned' },
} as PageProps

const TRUST_FILE = ['network', 'bank', 'trust file', undefined, true]
const reads: [unknown[], unknown][] = [
  [['keys'], []],
  [['network', 'bank', 'members'], []],
  [['network', 'bank', 'tasks'], { tasks: [], memberIds: [] }],
  [['network', 'bank', 'margins'], { warnings: [] }],
  [TRUST_FILE, { open: true }],
]

function shownAfter(done: typeof reads, client = new QueryClient()) {
  for (const [key, data] of done) client.setQueryData(key, data)
  return renderToStaticMarkup(
    createElement(QueryClientProvider, { client }, createElement(Tasks, { ...page, old: false })),
  )
}

test('there is nothing to do only when every read has ended', () => {
  expect(shownAfter(reads)).toContain('Nothing to do')
  for (const slow of reads) expect(shownAfter(reads.filter(read => read !== slow))).not.toContain('Nothing to do')
})

test('a trust file that could not be checked is not left out', async () => {
  const client = new QueryClient({ defaultOptions: { queries: { retryOnMount: false } } })
  await client.prefetchQuery({ queryKey: TRUST_FILE, queryFn: () => Promise.reject(new Error('No tunnel.')) })
  expect(shownAfter(reads.slice(0, -1), client)).toContain('Your trust file could not be checked. No tunnel.')
})
