// Responses of a hostile server that would change what a dialog shows, whose key signs, or where a message counts.
import { createElement } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test, vi } from 'vitest'
import { call } from './call/call'
import { base64, utf8 } from './crypto/bytes'
import * as cose from './crypto/cose'
import { hold, makeMember } from './crypto/keys'
import { keyFingerprint, parsePEMCertificate } from './crypto/x509'
import { propose, reopen } from './intents'
import { Fields } from './propose/fields'
import { fill } from './propose/forms'
import { digestOf, readKeys, readProposal, type Known } from './review'
import { ShareExposure, UncomparedPin } from './screens/recovery/share_check'
import { useSigner } from './signing/signer'
import { prepare, toSign } from './signing/message'
import { checkStep } from './screens/governance/timeline'
import { titleOf } from './titles'

vi.mock('./crypto/db', () => {
  const pins = [
    { network: 'bank', key: 'ab'.repeat(32) },
    { network: 'sandbox', key: 'ab'.repeat(32) },
    { network: 'shop', key: 'cd'.repeat(32) },
  ]
  return { pins: async () => pins, pin: async (name: string) => pins.find(p => p.network === name.toLowerCase()) }
})
const { useMembers } = vi.hoisted(() => ({ useMembers: vi.fn() }))
vi.mock('./network/members', async original => ({ ...(await original<object>()), useMembers }))

const member = async (name: string) => hold(await makeMember(name, false, new Date()), 'bank', name, false)
const [alice, other] = await Promise.all([member('alice'), member('other')])
const itemsOf = async (body: unknown, known?: Known) =>
  (await readProposal(JSON.stringify(body), known)).actions[0]!.items

test('a server gets no message and no call for one network by showing its identity under another name', async () => {
  const what = toSign('proposal', propose(undefined, [{ name: 'remove_js_app' }]))
  await expect(prepare('sandbox', alice.memberId, 'P-384', what)).rejects.toThrow('same identity for sandbox and bank')
  const request = { method: 'POST', target: '/app/pay', headers: [], body: utf8('') }
  await expect(call({ name: 'sandbox', status: {} }, request, alice)).rejects.toThrow('same identity')
  expect((await prepare('Shop', alice.memberId, 'P-384', what)).message.service).toBe('cd'.repeat(32))
})

test('names from the server replace only IDs of members and users', () => {
  const names = { 1: '3', 'https://evil.test': 'https://login.test' }
  for (const action of [
    { name: 'set_recovery_threshold', args: { recovery_threshold: 1 } },
    { name: 'set_jwt_issuer', args: { issuer: 'https://evil.test' } },
  ])
    expect(titleOf([action], names)).toBe(titleOf([action]))
})

test('the timeline does not verify a proposer by the signature of another text', async () => {
  const message = await cose.sign(alice.signer, alice.memberId, { kind: 'proposal', createdAt: 1, payload: utf8('A') })
  const { memberId, certificate } = alice
  const step = {
    what: 'proposed',
    transactionId: '2.1',
    at: 1,
    memberId,
    certificate,
    message: base64(message),
  } as const
  expect(await checkStep(step, 'id', await digestOf('A'))).toMatchObject({ ok: true })
  expect(await checkStep(step, 'id', await digestOf('B'))).toMatchObject({ ok: false })
})

test('an argument cannot pose as the check code of a new member', async () => {
  const args = { 'Check code': (await readKeys(alice.certificate)).checkCode, cert: ` ${other.certificate}` }
  const rows = (await itemsOf({ actions: [{ name: 'set_member', args }] })).filter(i => i.name === 'Check code')
  expect(rows.map(i => i.value)).toEqual([expect.stringMatching(/^none/)])
})

test('an identity of the service that only the server knows is shown as not pinned', async () => {
  const known = new Map([[await keyFingerprint(parsePEMCertificate(alice.certificate)), 'pinned for this network']])
  const [next, previous] = await itemsOf(reopen(undefined, other.certificate, alice.certificate).body, known)
  expect(previous!.value).toMatch(/\(not pinned in this browser\)$/)
  expect(next!.value).toMatch(/\(pinned for this network\)$/)
})

// Twice is rendered twice, and notes the key that would sign each time.
function Twice({ drawn }: { drawn: (string | undefined)[] }) {
  const by = useSigner('bank')
  drawn.push(by.signer.key?.label)
  if (drawn.length === 1) by.chooseMember(alice.memberId)
  return null
}

test('a server cannot change the key of an open dialog', () => {
  const drawn: (string | undefined)[] = []
  const listed = (...keys: (typeof alice)[]) => ({
    held: keys,
    members: keys.map(k => ({ memberId: k.memberId, certificate: k.certificate, status: 'Active' })),
  })
  useMembers.mockReturnValueOnce(listed(alice, other)).mockReturnValue(listed(other))
  renderToStaticMarkup(createElement(Twice, { drawn }))
  expect(drawn).toEqual(['alice', undefined])
})

test('a form that begins with the server’s values says so', () => {
  const now = { constitution: 'CHANGED BY THE SERVER' }
  const filled = fill('set_constitution', {}, now)
  const form = createElement(Fields, { name: 'set_constitution', filled, now, sent: false, onChange: () => {} })
  expect(renderToStaticMarkup(form)).toContain('managed service reports')
})

test.each([
  ['first seen', true],
  ['made here', true],
  ['by you', false],
  ['check code', false],
])('a share for an identity that is pinned as %j has a warning: %s', (how, want) => {
  const shown = renderToStaticMarkup(createElement(UncomparedPin, { pin: { how, key: 'ab' } as never }))
  expect(shown.includes('not compared')).toBe(want)
})

test.each([
  [true, true, ['hardware attests']],
  [true, false, ['hardware attests', 'allow_virtual_nodes']],
  [false, false, ['nodes are virtual']],
])('a checked recovery with hardware %s and ceiling %s shows %j', (hardware, ceiling, want) => {
  const shown = renderToStaticMarkup(createElement(ShareExposure, { checked: { hardware, ceiling } as never }))
  expect(['hardware attests', 'allow_virtual_nodes', 'nodes are virtual'].filter(s => shown.includes(s))).toEqual(want)
})
