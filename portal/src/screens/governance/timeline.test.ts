import { expect, test } from 'vitest'
import type { Step } from '../../api/governance'
import { base64, utf8 } from '../../crypto/bytes'
import * as cose from '../../crypto/cose'
import { encodePEM } from '../../crypto/pem'
import { memberID, selfSigned } from '../../crypto/x509'
import { readBallot } from '../../review'
import { checkStep } from './timeline'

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
