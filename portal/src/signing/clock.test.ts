import { expect, test, vi } from 'vitest'
import { Problem, request } from '../api/http'
import { certificateTime, sendWithTimeRetry } from './clock'

// sent says with which times a message is made while the service refuses with a problem.
async function sent(refusal: Error, until: number): Promise<number[]> {
  const times: number[] = []
  await sendWithTimeRetry(100, async createdAt => {
    times.push(createdAt)
    if (createdAt < until) throw refusal
  }).catch(e => expect(e).toBe(refusal))
  return times
}

test('a proposal that is refused as too old is signed again, once, with the present time', async () => {
  vi.setSystemTime(260_000)
  const old = (least: string) =>
    new Problem(
      400,
      'ProposalCreatedTooLongAgo',
      `Proposal created too long ago, created_at must be greater than ${least}`,
    )
  expect(await sent(old('250'), 250)).toEqual([100, 260])
  expect(await sent(old('260'), 300)).toEqual([100, 260])
  expect(await sent(old('261'), 261)).toEqual([100]) // in the future
  expect(await sent(old('99'), 300)).toEqual([100]) // no later than it was
  expect(await sent(old('soon'), 300)).toEqual([100])
  expect(await sent(old('99999999999999999999'), 300)).toEqual([100])
  expect(await sent(new Problem(400, 'ProposalReplay', 'again 250'), 300)).toEqual([100])
  expect(await sent(new Error('250'), 300)).toEqual([100])
  expect(await sent(old(''), 100)).toEqual([100])
})

test.each([
  [3_600_000, 3_600_000],
  [10_800_000, 7_200_000],
])('a new certificate has the earlier clock: the server’s is at %i', async (server, want) => {
  vi.setSystemTime(7_200_000)
  vi.stubGlobal('localStorage', { getItem: () => null })
  vi.stubGlobal('fetch', async () => Response.json({}, { headers: { Date: new Date(server).toUTCString() } }))
  await request('GET', '/portal/v1/session')
  vi.unstubAllGlobals()
  expect(certificateTime().getTime()).toBe(want)
})
