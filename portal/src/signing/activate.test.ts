import { beforeEach, expect, test, vi } from 'vitest'
import { text, type Bytes } from '../crypto/bytes'
import * as cose from '../crypto/cose'
import { hold, makeMember } from '../crypto/keys'
import { activateKey, allowActivation, consentFor } from './activate'

const { drafts, pins, submit, compare } = vi.hoisted(() => ({
  drafts: new Map(),
  pins: new Map(),
  submit: vi.fn(),
  compare: vi.fn(),
}))
vi.mock('../crypto/db', () => ({
  pins: async () => [...pins.values()],
  pin: async (network: string) => pins.get(network),
  draft: async (name: string) => drafts.get(name),
  putDraft: async (name: string, v: unknown) => drafts.set(name, v),
  dropDraft: async (name: string) => drafts.delete(name),
  addSignature: async () => undefined,
  changeKey: async () => undefined,
}))
vi.mock('../api/portal', async original => ({ ...(await original<object>()), submit }))
vi.mock('../trust/charter', async original => ({ ...(await original<object>()), compare }))

const member = async (name: string) => hold(await makeMember(name, false, new Date()), 'bank', name, false)
const [alice, imported] = await Promise.all([member('alice'), member('imported')])
const [service, other, stateDigest] = ['ab'.repeat(32), 'cd'.repeat(32), 'ef'.repeat(32)]
const pin = (network: string, key: string) => pins.set(network, { network, key })
const signed = () => submit.mock.calls.map(c => cose.parse(c[2] as Bytes))

beforeEach(async () => {
  drafts.clear()
  pins.clear()
  submit.mockReset().mockResolvedValue({ body: { stateDigest, actions: [] } })
  compare.mockReset().mockResolvedValue({ accepted: true })
  await allowActivation('bank', [alice.memberId])
  pin('bank', service)
})

test('a new key signs two messages for the pinned service, once', async () => {
  await activateKey('bank', alice)
  await activateKey('bank', alice)
  expect(signed().map(m => [m.kind, m.service, text(m.payload)])).toEqual([
    ['state_digest', service, ''],
    ['ack', service, JSON.stringify({ stateDigest })],
  ])
})

test('nothing is signed by another key, or for another network or identity', async () => {
  await activateKey('bank', imported)
  pin('shop', other)
  await activateKey('shop', alice)
  pins.clear()
  await activateKey('bank', alice)
  pin('bank', other)
  await activateKey('bank', alice)
  expect(signed()).toEqual([])
  expect((await consentFor('bank')).memberIds).toEqual([])
})

test('nothing is signed for a service that differs, or that cannot be compared', async () => {
  compare.mockResolvedValueOnce({ accepted: false, verdict: 'it differs' }).mockRejectedValueOnce(new Error('withheld'))
  await expect(activateKey('bank', alice)).rejects.toThrow('it differs')
  await expect(activateKey('bank', alice)).rejects.toThrow('withheld')
  expect(signed()).toEqual([])
  // This key was created without an encryption key, so any that the service has for it is somebody else's.
  expect(compare.mock.calls[0]![1][0].encryption_keys).toEqual({ 'this browser': 'none' })
})

test('nothing is signed while two networks have the same identity', async () => {
  pin('shop', service)
  await expect(activateKey('bank', alice)).rejects.toThrow('same identity')
  expect(signed()).toEqual([])
})

test('no acknowledgement is signed if the identity changes after the request', async () => {
  submit.mockImplementation(async () => {
    pin('bank', other)
    return { body: { stateDigest } }
  })
  await expect(activateKey('bank', alice)).rejects.toThrow('has changed')
  expect(signed().map(m => m.kind)).toEqual(['state_digest'])
})

test.each([{ actions: [] }, 'text', stateDigest.repeat(10)])('only a digest is acknowledged: %#', async stateDigest => {
  submit.mockResolvedValue({ body: { stateDigest } })
  await expect(activateKey('bank', alice)).rejects.toThrow('no state digest')
  expect(signed().map(m => m.kind)).toEqual(['state_digest'])
})

test('nothing is signed for unchecked code on hardware, unless the founder has chosen that', async () => {
  compare.mockResolvedValue({ accepted: true, uncheckedCode: true })
  await expect(activateKey('bank', alice)).rejects.toThrow('which code they may run')
  expect(signed()).toEqual([])
  await allowActivation('bank', [alice.memberId], true)
  await activateKey('bank', alice)
  expect(signed()).toHaveLength(2)
})
