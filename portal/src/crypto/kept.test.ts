import { expect, test } from 'vitest'
import { identitiesOf } from '../screens/verify/receipt'
import { hold, makeMember, refuseLossOfKey } from './keys'

test('an import does not replace the encryption key in the browser', async () => {
  const member = await makeMember('alice', true, new Date())
  const held = [await hold(member, 'bank', 'alice', false)]
  expect(() => refuseLossOfKey(held, member)).not.toThrow()
  expect(() => refuseLossOfKey([], { ...member, encPkcs8: undefined })).not.toThrow()
  expect(() => refuseLossOfKey(held, { ...member, encPkcs8: undefined })).toThrow('forget that key first')
  expect(() => refuseLossOfKey(held, { ...member, encryptionKey: 'another' })).toThrow('forget that key first')
})

test('receipts can be verified with the certificates that were pinned earlier', () => {
  const before = [
    { key: 'a', until: 1 },
    { key: 'b', certificate: 'second', until: 2 },
  ]
  const offered = identitiesOf({ network: 'bank', key: 'c', certificate: 'third', how: 'by you', at: 2, before })
  expect(offered.map(o => o.certificate)).toEqual(['third', 'second'])
})
