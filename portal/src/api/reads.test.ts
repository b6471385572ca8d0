import { QueryClient, QueryObserver } from '@tanstack/react-query'
import { expect, test, vi } from 'vitest'
import { keepErrors, lastResponse, reload } from './reads'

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
