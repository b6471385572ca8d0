import { beforeEach, expect, test, vi } from 'vitest'
import { utf8 } from '../crypto/bytes'
import type { Pin } from '../crypto/db'
import type { Held } from '../crypto/keys'
import type { ToSign } from '../signing/message'
import { removeAgain } from './removals'

const { open, signFor } = vi.hoisted(() => ({ open: new Map<string, object>(), signFor: vi.fn() }))
vi.mock('../api/portal', () => ({
  GOV: '',
  proposals: async () => [...open.keys()].map(proposalId => ({ proposalId, proposalState: 'Open' })),
}))
vi.mock('./node', () => ({
  relayed: () => async (path: string) => ({ body: utf8(JSON.stringify(open.get(path.split('/')[4]))) }),
}))
vi.mock('../signing/message', async original => ({ ...(await original<object>()), signFor }))

const user = { name: 'remove_user', args: { user_id: 'u' } }
const member = { name: 'remove_member', args: { member_id: 'm' } }
const [first, second, own] = ['1', '2', '3'].map(digit => digit.repeat(64))

beforeEach(() => open.clear())

// signed returns the proposals that the member has made, and the IDs for which it has voted.
async function signed(again: Parameters<typeof removeAgain>[2], proposalState: string) {
  const proposals: object[] = []
  const ballots = new Set<string>()
  signFor.mockImplementation(async (_pin: Pin, _key: Held, what: ToSign) => {
    if (what.proposalId) ballots.add(what.proposalId)
    else open.set(own, proposals[proposals.push(JSON.parse(what.text)) - 1])
    return { body: { proposalState } }
  })
  await removeAgain({ network: 'bank' } as Pin, { memberId: 'alice' } as Held, again)
  return { proposals, ballots: [...ballots] }
}

test('a member suspends users by a proposal of its own, and votes for nothing more', async () => {
  open.set(first, { actions: [user], suspend: true })
  open.set(second, { actions: [user, { name: 'set_user' }] })
  expect(await signed({ users: [user] }, 'Open')).toEqual({
    proposals: [{ actions: [user], suspend: true }],
    ballots: [first, own],
  })
})

test.each([
  ['a removal that its vote has passed', { users: [user] }, user, 'Accepted'],
  ['the open removal of a member', { members: [member] }, member, 'Open'],
])('a member does not propose %s again', async (_, again, action, state) => {
  open.set(first, { actions: [action] })
  expect(await signed(again, state)).toEqual({ proposals: [], ballots: [first] })
})
