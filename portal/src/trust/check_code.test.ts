// A pin counts as compared only if its fingerprint was in the check code when the invitee read that out.
import { beforeEach, expect, test, vi } from 'vitest'
import type { Pin } from '../crypto/db'
import { noteAdmission, serviceCode, serviceToRead } from './check_code'

const state = vi.hoisted(() => ({ pin: undefined as Pin | undefined, draft: undefined as unknown }))
vi.mock('../crypto/db', () => ({
  pin: async () => state.pin,
  changePin: async (pin: Pin, change: (now: Pin) => Pin) => void (state.pin = change(pin)),
  draft: async () => state.draft,
  putDraft: async (_: string, draft: unknown) => void (state.draft = draft),
}))

const seen = (key: string, more = {}) => ({ key, how: 'first seen', ...more }) as Pin

beforeEach(() => {
  state.draft = { memberId: 'bob' }
})

test('the second line has 96 bits of the fingerprint', () => {
  expect(serviceCode('0123456789abcdef'.repeat(4))).toBe('0123 4567 89ab cdef 0123 4567')
})

test.each([
  ['the same identity', seen('aa'), seen('aa'), 'bob', 'check code'],
  ['an identity that was withheld during the call', undefined, seen('aa'), 'bob', 'first seen'],
  ['another identity', seen('aa'), seen('bb'), 'bob', 'first seen'],
  ['an identity that has changed and come back', seen('aa'), seen('aa', { before: [{}] }), 'bob', 'first seen'],
  ['another key', seen('aa'), seen('aa'), 'carol', 'first seen'],
])('an admission with %s', async (_, during, after, admitted, want) => {
  state.pin = during
  expect(await serviceToRead('bank', 'bob')).toBe(during?.key ?? '')
  state.pin = after
  await serviceToRead('bank', 'bob')
  await noteAdmission('bank', admitted)
  expect(state.pin?.how).toBe(want)
})

test('a code that was never shown compares nothing', async () => {
  state.pin = seen('aa')
  await noteAdmission('bank', 'bob')
  expect(state.pin.how).toBe('first seen')
})
