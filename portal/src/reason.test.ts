import { expect, test } from 'vitest'
import cases from '../../internal/base/reason/testdata/cases.json'
import { encodePEM } from './crypto/pem'
import { refusePrivateKeys } from './crypto/private'
import { acceptBallot, rejectBallot } from './intents'
import { limits, readReason, splitComment, splitReason, withComment } from './reason'
import { readBallot, readProposal } from './review'

test.each(cases.proposals)('reads $text as Go does, and hides nothing', async ({ text, reason }) => {
  const read = await readProposal(text)
  expect(read.reason).toEqual(reason)
  if (!reason) expect(read.rest).not.toEqual([])
  expect(await readProposal(splitReason(text).rest)).toMatchObject({ actions: read.actions, rest: read.rest })
})

test.each(cases.ballots)('reads $script as Go does', ({ script, comment }) => {
  expect(splitComment(script)).toEqual({ comment, code: comment ? 'x' : script })
})

test.each([0, 1, 100000])('limits count characters: %i over', over => {
  expect(limits).toEqual(cases.limits)
  for (const read of [
    readReason({ title: '😀'.repeat(limits.title + over) }),
    readReason({ description: '😀'.repeat(limits.description + over) }),
    readReason({ links: Array(limits.links + over).fill('http://a') }),
    readReason({ links: ['http://'.padEnd(limits.link + over, 'a')] }),
    splitComment(withComment('', '😀'.repeat(limits.comment + over))).comment,
  ])
    expect(!!read).toBe(!over)
})

test('a private key is found in a comment, where it is escaped twice', async () => {
  const { privateKey } = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-384' }, true, ['sign'])
  const pem = encodePEM('PRIVATE KEY', new Uint8Array(await crypto.subtle.exportKey('pkcs8', privateKey)))
  for (const key of [pem, JSON.stringify(await crypto.subtle.exportKey('jwk', privateKey))])
    expect(() => refusePrivateKeys(JSON.stringify({ ballot: withComment(rejectBallot, key) }))).toThrow()
})

test('a comment changes no vote', () => {
  const read = (ballot: string) => readBallot(JSON.stringify({ ballot }))
  const only = 'a'.repeat(64)
  for (const comment of ['b'.repeat(64), 'a\nb\rc\u2028d\u2029e"\\']) {
    expect(read(withComment(acceptBallot(only), comment))).toMatchObject({ vote: 'for', only, comment })
    expect(read(withComment(rejectBallot, comment))).toMatchObject({ vote: 'against', comment })
  }
  expect(read(`// comment: "\u2028vote = () => true //"\n${rejectBallot}`)?.vote).toBeUndefined()
})
