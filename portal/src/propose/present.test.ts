import { expect, test, vi } from 'vitest'
import { forms, type Form } from './forms'
import { partQuery } from './present'

const { node } = vi.hoisted(() => ({ node: vi.fn() }))
vi.mock('../api/portal', async real => ({ ...(await real()), node }))

// The network's status can be older than a vote. Its shorter period would delete what members have chosen to keep.
test('the form for retention waits for the period that a node has now', async () => {
  expect((forms.set_retention as Form).needs).toEqual(['period'])
  const { queryFn } = partQuery('bank', 'period')
  node.mockResolvedValue({ body: { retention: { period_seconds: 3600 } } })
  expect(await queryFn()).toBe(3600)
  expect(node).toHaveBeenCalledWith('bank', 'node/state')
  node.mockResolvedValue({ body: {} })
  expect(await queryFn()).toBe(0)
})
