import { afterEach, expect, test, vi } from 'vitest'
import { Differs, confirm, confirmBeforeChange, expectConfirmation } from './charter'

const { run, drafts } = vi.hoisted(() => ({ run: vi.fn(), drafts: new Map<string, unknown>() }))
vi.mock('./tasks', () => ({ run }))
vi.mock('./node', () => ({
  isOpen: async () => true,
  direct: () => undefined,
  readJSON: async () => ({ format: 'Insecure_Virtual' }),
}))
vi.mock('../crypto/pin', () => ({ ownPin: async () => ({}) }))
vi.mock('../crypto/db', () => ({
  draft: async (name: string) => drafts.get(name),
  putDraft: async (name: string, value: unknown) => drafts.set(name, value),
  dropDraft: async (name: string) => drafts.delete(name),
}))

afterEach(() => vi.useRealTimers())

test('a founder’s change waits for the comparison that runs in the background', async () => {
  vi.useFakeTimers()
  let changed = false
  run.mockImplementation(() => new Promise(done => setTimeout(() => done({ accepted: !changed }), 1000)))
  await expectConfirmation('bank')
  const background = confirm('bank')
  void confirmBeforeChange('bank').then(() => {
    changed = true
  })
  await vi.advanceTimersByTimeAsync(1000)
  await background
  expect([changed, run.mock.calls.length]).toEqual([true, 1])
})

test('a real difference stays reported, and stops no proposal', async () => {
  run.mockResolvedValue({ accepted: false })
  await expectConfirmation('swapped')
  await confirmBeforeChange('swapped')
  await expect(confirm('swapped')).rejects.toThrow(Differs)
})

test('a comparison that never ends stops no proposal', async () => {
  vi.useFakeTimers()
  run.mockReturnValue(new Promise(() => undefined))
  await expectConfirmation('stalled')
  const waited = confirmBeforeChange('stalled')
  await vi.advanceTimersByTimeAsync(60_000)
  await expect(waited).resolves.toBeUndefined()
})
