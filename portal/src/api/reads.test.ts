import { QueryClient, QueryObserver } from '@tanstack/react-query'
import { expect, test, vi } from 'vitest'
import { Problem } from './http'
import { dropOldData, keepErrors, lastResponse, oldestData, reload } from './reads'

test('a failure stays until there is a response, or the page is left', async () => {
  const client = new QueryClient()
  keepErrors(client.getQueryCache())
  const error = new Error('no node responds')
  let respond = (): Promise<number> => Promise.reject(error)
  const page = new QueryObserver(client, { queryKey: ['a'], queryFn: () => respond(), retry: false })
  const leave = page.subscribe(() => {})
  await page.refetch()
  const again = page.refetch()
  expect(page.getCurrentResult()).toMatchObject({ error, isLoading: false })
  await again

  leave()
  page.subscribe(() => {})
  expect(page.getCurrentResult()).toMatchObject({ error: null, isLoading: true })
  await page.refetch()
  respond = async () => 1
  expect(await page.refetch()).toMatchObject({ error: null, data: 1 })

  expect(lastResponse(error)).toBeUndefined()
  const { dataUpdatedAt } = page.getCurrentResult()
  respond = () => Promise.reject(error)
  await page.refetch()
  expect(lastResponse(error)).toBe(dataUpdatedAt)
})

test('events during a read keep its response, and cause one more read', async () => {
  const client = new QueryClient()
  const reads: ((v: number) => void)[] = []
  const page = new QueryObserver(client, {
    queryKey: ['a', 'b'],
    queryFn: () => new Promise<number>(ok => reads.push(ok)),
    initialData: 0,
  })
  page.subscribe(() => {})
  for (let i = 0; i < 3; i++) reload(client, ['a'])
  reads[0]!(1)
  await vi.waitFor(() => expect(reads).toHaveLength(2))
  expect(page.getCurrentResult().data).toBe(1)
})

test.each([
  { status: 0, kept: true },
  { status: 503, kept: true },
  { status: 503, signed: true, kept: false },
  { status: 401, kept: false },
  { status: 403, kept: false },
  { status: 404, kept: false },
])('data after a failed read: %o', async ({ status, signed, kept }) => {
  const client = new QueryClient()
  const cache = client.getQueryCache()
  dropOldData(cache)
  keepErrors(cache)
  for (const name of ['Bank', 'other']) client.setQueryData(['tables', name], 'rows')
  const error = new Problem(status, 'Error', 'failed')
  const queryFn = vi.fn().mockRejectedValue(error)
  const page = new QueryObserver(client, {
    queryKey: ['network', 'bank'],
    queryFn,
    retry: false,
    meta: { signed },
    initialData: 'old',
    initialDataUpdatedAt: 1000,
  })
  page.subscribe(() => {})
  expect(await page.refetch()).toMatchObject({ error, data: kept ? 'old' : undefined })
  expect([lastResponse(error), oldestData(cache)]).toEqual(kept ? [1000, 1000] : [undefined, 0])
  expect(client.getQueryData(['tables', 'Bank'])).toBe(kept ? 'rows' : undefined)
  expect(client.getQueryData(['tables', 'other'])).toBe('rows')

  queryFn.mockResolvedValue('new')
  expect(await page.refetch()).toMatchObject({ error: null, data: 'new' })
  expect(oldestData(cache)).toBe(0)
})
