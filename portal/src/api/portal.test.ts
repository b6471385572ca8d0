import { afterEach, expect, test, vi } from 'vitest'
import { network, summary } from './portal'

vi.stubGlobal('localStorage', { getItem: () => null })
afterEach(() => vi.restoreAllMocks())

const unreachable = { status: 0, code: 'Unreachable' }

test.each([summary, () => network('bank')])('a read of the state fails if the server hangs: %#', async read => {
  const deadline = new AbortController()
  vi.spyOn(AbortSignal, 'timeout').mockReturnValue(deadline.signal)
  vi.spyOn(globalThis, 'fetch').mockImplementation(
    (_, init) => new Promise((_, fail) => init?.signal?.addEventListener('abort', fail)),
  )
  const reading = read()
  deadline.abort()
  await expect(reading).rejects.toMatchObject(unreachable)
})

test('a response that breaks off counts as none', async () => {
  const body = new ReadableStream({ pull: c => c.error(new TypeError('terminated')) })
  vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response(body))
  await expect(summary()).rejects.toMatchObject(unreachable)
})
