// What members sign, with a server that lies.
import { generateKeyPairSync } from 'node:crypto'
import { afterEach, expect, test, vi } from 'vitest'
import { previewDraft } from './api/governance'
import * as api from './api/portal'
import { base64, utf8, type Bytes } from './crypto/bytes'
import * as cose from './crypto/cose'
import { hold, makeMember } from './crypto/keys'
import { acceptBallot, propose, rejectBallot, vote } from './intents'
import { fill } from './propose/forms'
import { addMember, digestOf, readBallot, readKeys, readProposal } from './review'
import { prepare, sendSigned, signHere, toSign } from './signing/message'
import { checkSubject } from './signing/subject'
import { checkText, voteOf } from './screens/governance/timeline'
import { plain } from './ui/format'

const pinned = 'ab'.repeat(32)
vi.mock('./crypto/db', () => ({
  pin: async (network: string) => (network === 'bank' ? { key: 'ab'.repeat(32) } : undefined),
  pins: async () => [],
  addSignature: async () => {},
  changeKey: async () => {},
}))
afterEach(() => vi.unstubAllGlobals())

// server responds to each request in the same way, and returns the bodies that it gets.
function server(status: number, response: unknown) {
  const got: Bytes[] = []
  vi.stubGlobal('localStorage', { getItem: () => '' })
  vi.stubGlobal('fetch', async (_: string, init: { body: Bytes }) => {
    got.push(init.body)
    return Response.json(response, { status })
  })
  return got
}

const member = async (name: string) => hold(await makeMember(name, true, new Date()), 'bank', name, false)
const [alice, other] = await Promise.all([member('alice'), member('other')])
const id = 'cd'.repeat(32)
const textOf = (...actions: unknown[]) => JSON.stringify({ actions })
const shown = async (proposal: string) => {
  const read = await readProposal(proposal)
  return [...read.actions.flatMap(a => a.items), ...read.rest].map(i => `${i.name}: ${i.value}`).join('\n')
}

test('the check code covers both keys, and the proposal has those keys only', async () => {
  const own = await readKeys(alice.certificate, alice.encryptionKey)
  for (const [certificate, key] of [
    [other.certificate, alice.encryptionKey],
    [alice.certificate, other.encryptionKey],
    [alice.certificate, undefined],
  ])
    expect((await readKeys(certificate!, key)).checkCode).not.toBe(own.checkCode)
  expect(await readKeys(alice.certificate + other.certificate, alice.encryptionKey! + other.encryptionKey)).toEqual(own)
  expect(await shown(textOf(addMember(own, 'a')))).toContain(`Check code: ${own.checkCode}\nRecovery share: yes`)
  expect(await shown(textOf(addMember(await readKeys(alice.certificate), 'a')))).toContain('Recovery share: no')
})

test('a certificate with anything beside it is shown as text, without a check code', async () => {
  const cert = ` ${alice.certificate}${other.certificate}`
  const got = await shown(textOf({ name: 'set_member', args: { cert } }))
  expect(got).toContain(cert)
  expect(got.match(/Check code: \w+/g)).toEqual(['Check code: none'])
})

test('every value of a proposal is shown whole, as it is written', async () => {
  const long = `${'x'.repeat(30_000)}END`
  const got = await shown(
    JSON.stringify({
      actions: [
        {
          name: 'set_js_app',
          args: { bundle: { modules: [{ name: 'a.js', module: long }], metadata: { x: 'Meta' } }, more: 1 },
        },
        { name: 'set_node_join_policy', args: { policy: 'a\nADMITS_ALL' }, beside: true },
        { name: 'set_user_data', args: { user_data: { Role: 'Admin', no: 'false', empty: {}, none: null } } },
        { name: 'own', args: ['A'] },
      ],
      outside: 'Too',
    }),
  )
  for (const part of [
    long,
    '"Meta"',
    'more: 1',
    'a\nADMITS_ALL',
    'beside: true',
    'Role: "Admin"',
    'no: "false"',
    'empty: {}',
    'none: null',
    '["A"]',
    'outside: "Too"',
  ])
    expect(got).toContain(part)
})

test.each(['{', 'null', '{"actions":"a"}', '{"actions":[null]}'])(
  'the malformed proposal %s is shown as text',
  async t => {
    expect(await shown(t)).toBe(`Text: ${t}`)
  },
)

test('characters without a shape are named', () => {
  expect(plain('a\u3164\u00ad\u{e0041}\r\n')).toBe('a⟨U+3164⟩⟨U+00AD⟩⟨U+E0041⟩⟨U+000D⟩\n')
})

test.each([
  [rejectBallot, 'against'],
  ['export function vote (proposal, proposerId) { return true; }', 'for'],
  ['export function vote() { return\ntrue }', undefined],
  [`${acceptBallot(id)}\nvote = () => false`, undefined],
])('the ballot %j votes %s', (ballot, want) => expect(readBallot(JSON.stringify({ ballot }))!.vote).toBe(want))

test('the message that is shown is the message that is sent', async () => {
  const got = server(200, {})
  const what = toSign('ballot', vote(undefined, id, alice.memberId, 'TYPED'), id)
  const p = await prepare('bank', alice.memberId, 'P-384', what)
  expect(p.message).toMatchObject({
    text: '{"ballot":"TYPED"}',
    proposalId: id,
    service: pinned,
    memberId: alice.memberId,
  })
  await signHere('bank', alice, p)
  expect(cose.parse(got[0]!)).toMatchObject({ header: p.message.header, payload: p.message.payload })
})

const snapshot = toSign('proposal', propose(undefined, [{ name: 'trigger_snapshot' }]))

test('a server that shows no identity gets no message that any service would accept', async () => {
  await expect(prepare('unpinned', alice.memberId, 'P-384', snapshot)).rejects.toThrow('not pinned')
})

test('a server cannot get another pin by another name', async () => {
  server(200, { name: 'bank2' })
  await expect(api.network('bank')).rejects.toThrow('another network')
})

test('a server gets no signature for a time that it chooses', async () => {
  const got = server(400, { error: { code: 'ProposalCreatedTooLongAgo', message: 'after 9000000000' } })
  await expect(signHere('bank', alice, await prepare('bank', alice.memberId, 'P-384', snapshot))).rejects.toThrow()
  expect(got).toHaveLength(1)
})

test('a signature from elsewhere is not checked with a certificate that the server has exchanged', async () => {
  const got = server(200, {})
  const p = await prepare('bank', alice.memberId, 'P-384', snapshot)
  const signature = await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-384' }, other.signer, p.unsigned.tbs)
  await expect(sendSigned('bank', p, new Uint8Array(signature), other.certificate)).rejects.toThrow('not this member’s')
  expect(got).toEqual([])
})

test('a ballot is refused if the server has shown the text of another proposal', async () => {
  const [read, real] = [textOf({ name: 'trigger_snapshot' }), textOf({ name: 'remove_js_app' })]
  await expect(checkSubject(read, undefined, async () => real)).rejects.toThrow('another text')
  await expect(checkSubject(read, await digestOf(real), async () => read)).rejects.toThrow('another text')
  expect(await checkSubject(read, undefined, async () => read)).toEqual({
    actions: [{ name: 'trigger_snapshot' }],
    confirmed: true,
  })
  expect(await checkSubject(read, undefined, () => Promise.reject(new Error('closed')))).toMatchObject({
    confirmed: false,
    cause: 'closed',
  })
})

test('a text is verified only if its proposer has signed it for this service', async () => {
  const message = await cose.sign(alice.signer, alice.memberId, {
    kind: 'proposal',
    createdAt: 1,
    payload: utf8('A'),
    service: pinned,
  })
  const step = {
    what: 'proposed',
    transactionId: '2.1',
    at: 1,
    memberId: alice.memberId,
    certificate: alice.certificate,
    message: base64(message),
  } as const
  const ok = async (lie: object, given: object) =>
    (await checkText({ ...step, ...lie }, id, { text: 'A', service: pinned, ...given })).ok
  expect(await ok({}, {})).toBe(true)
  for (const given of [{ text: 'B' }, { service: id }, { proposer: other.memberId }])
    expect(await ok({}, given)).toBe(false)
  for (const lie of [{ certificate: other.certificate }, { memberId: other.memberId }])
    expect(await ok(lie, {})).toBe(false)
})

test('the direction of a vote comes from the signed ballot', () => {
  const signed = (ballot: string) => ({ ok: true, why: '', payload: JSON.stringify({ ballot }) })
  expect([id, pinned, undefined].map(digest => voteOf(signed(acceptBallot(id)), digest))).toEqual([
    'for',
    'against',
    undefined,
  ])
  expect(voteOf(signed(rejectBallot))).toBe('against')
})

test('a private key reaches no form’s action, no preview, no other request and no message', async () => {
  const got = server(200, {})
  const { privateKey } = generateKeyPairSync('ed25519')
  const value = privateKey.export({ type: 'pkcs8', format: 'der' }).toString('base64')
  const action = { name: 'own', args: { value } }
  for (const filled of [
    fill('json', { json: textOf(action) }),
    fill('set_user_data', { id, data: [{ name: 'a', kind: 'text', value }] }),
  ]) {
    expect(filled.actions).toEqual([])
    expect(Object.values(filled.errors).join()).toContain('private key')
  }
  await expect(previewDraft('bank', [action])).rejects.toThrow('private key')
  await expect(api.arm('PUT', '/a', { tags: { value } })).rejects.toThrow('private key')
  await expect(api.activity(0, value)).rejects.toThrow('private key')
  await expect(
    prepare('bank', alice.memberId, 'P-384', toSign('proposal', propose(undefined, [action]))),
  ).rejects.toThrow('private key')
  expect(got).toEqual([])
})
