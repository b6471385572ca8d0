import { expect, test } from 'vitest'
import { decode, encodeHeader, type Header } from '../../../../clients/typescript/src/cbor'
import { encodeMessage, toBeSigned } from '../../../../clients/typescript/src/cose'
import type { Step } from '../../api/governance'
import { base64, utf8 } from '../../crypto/bytes'
import * as cose from '../../crypto/cose'
import { encodePEM } from '../../crypto/pem'
import { memberID, parsePEMCertificate, selfSigned } from '../../crypto/x509'
import { reopen } from '../../intents'
import { readBallot } from '../../review'
import { checkStep, checkText } from './timeline'

const member = async (name: string) => {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-384' }, false, ['sign', 'verify'])
  const der = await selfSigned(pair, name, 1, new Date())
  return { key: pair.privateKey, id: await memberID(der), certificate: encodePEM('CERTIFICATE', der) }
}

test('each step is verified by the certificate of its member, for its proposal', async () => {
  const [alice, bob] = [await member('alice'), await member('bob')]
  const id = 'ab'.repeat(32)
  const payload = utf8(JSON.stringify({ ballot: 'export function vote() { return false }' }))
  const message = async (kind: cose.Kind, proposalId?: string) =>
    base64(await cose.sign(alice.key, alice.id, { kind, proposalId, createdAt: 1, payload }))
  const vote: Step = {
    transactionId: '2.7',
    what: 'voted',
    at: 1,
    memberId: alice.id,
    certificate: alice.certificate,
    message: await message('ballot', id),
  }
  const good = await checkStep(vote, id)
  expect(good).toMatchObject({ ok: true })
  expect(readBallot(good.payload!)!.script).toContain('return false')
  for (const [why, lie, proposal] of [
    ['somebody else', { memberId: bob.id }, id],
    ['not by this certificate', { certificate: bob.certificate }, id],
    ['something else', {}, 'cd'.repeat(32)],
    ['something else', { message: await message('withdrawal', id) }, id],
    ['something else', { what: 'proposed' }, id],
    ['not in the ledger', { message: undefined }, id],
    ['', { message: 'AAAA' }, id],
    ['', { certificate: 'nothing' }, id],
  ] as [string, Partial<Step>, string][]) {
    const c = await checkStep({ ...vote, ...lie }, proposal)
    expect(c.ok, JSON.stringify(lie)).toBe(false)
    expect(c.why).toContain(why)
  }
})

test('a keeper’s proposal is verified only with its member’s delegation, and only if it opens the service', async () => {
  const [alice, keeper, stranger] = [await member('alice'), await member('keeper'), await member('stranger')]
  const key = base64(parsePEMCertificate(keeper.certificate).spki)
  const check = async ({
    by = alice,
    kind = 'keeper' as cose.Kind,
    signer = keeper,
    body = reopen('', 'a', 'b').body,
  }) => {
    const delegation = await cose.sign(by.key, alice.id, {
      kind,
      createdAt: 1,
      payload: utf8(JSON.stringify({ version: 1, key })),
    })
    const payload = utf8(JSON.stringify(body))
    const { header } = cose.parseUnsigned(
      cose.prepare(alice.id, 'P-384', { kind: 'proposal', createdAt: 1, payload }).tbs,
    )
    const headerBytes = encodeHeader((decode(header) as Header).set('synod.gov.delegation', delegation))
    const signature = await crypto.subtle.sign(
      { name: 'ECDSA', hash: 'SHA-384' },
      signer.key,
      toBeSigned(headerBytes, payload),
    )
    const message = base64(encodeMessage({ headerBytes, payload, signature: new Uint8Array(signature) }))
    return checkStep(
      { transactionId: '2.7', what: 'proposed', at: 1, memberId: alice.id, certificate: alice.certificate, message },
      '',
    )
  }
  expect(await check({})).toMatchObject({ ok: true, keeper: true })
  for (const lie of [
    { by: stranger },
    { signer: stranger },
    { kind: 'proposal' as const },
    { body: { actions: [{ name: 'set_member' }] } },
  ])
    expect((await check(lie)).ok, Object.keys(lie)[0]).toBe(false)
})

test('a proposal for an earlier key of the service is verified only if a node confirms it', async () => {
  const { id, key, certificate } = await member('alice')
  const signed = await cose.sign(key, id, {
    kind: 'proposal',
    createdAt: 1,
    payload: utf8('{}'),
    service: 'a'.repeat(64),
  })
  const step: Step = {
    transactionId: '2.7',
    what: 'proposed',
    at: 1,
    memberId: id,
    certificate,
    message: base64(signed),
  }
  const check = (recorded: () => Promise<boolean>) =>
    checkText(step, '', { service: 'b'.repeat(64), text: '{}', recorded })
  expect((await check(async () => true)).ok).toBe(true)
  expect(await check(async () => false)).toMatchObject({ ok: false, why: 'it was signed for another service' })
  expect((await check(() => Promise.reject(new Error('no node')))).ok).toBe(false)
})
