import { expect, test } from 'vitest'
import { identitiesOf } from '../screens/verify/receipt'
import { hold, makeMember, refuseLossOfKey } from './keys'

test('an import does not replace the encryption key in the browser', async () => {
  const member = await makeMember('alice', true, new Date())
  const other = await makeMember('bob', true, new Date())
  const held = await hold(structuredClone(member), 'bank', 'alice', false)
  const withKey = (encPkcs8?: typeof member.pkcs8) => ({ ...member, encPkcs8, encryptionKey: undefined })
  await refuseLossOfKey(held, member)
  await refuseLossOfKey({ ...held, encryptionKey: undefined }, withKey(member.encPkcs8))
  await refuseLossOfKey({ ...held, decrypter: undefined }, withKey())
  await expect(refuseLossOfKey(held, { ...member, encPkcs8: undefined })).rejects.toThrow('forget that key first')
  await expect(refuseLossOfKey(held, withKey(other.encPkcs8))).rejects.toThrow('forget that key first')
  await expect(refuseLossOfKey(held, { ...member, encPkcs8: other.encPkcs8 })).rejects.toThrow('do not match')
})

test('receipts can be verified with the certificates that were pinned earlier', () => {
  const before = [
    { key: 'a', until: 1 },
    { key: 'b', certificate: 'second', until: 2 },
  ]
  const offered = identitiesOf({ network: 'bank', key: 'c', certificate: 'third', how: 'by you', at: 2, before })
  expect(offered.map(o => o.certificate)).toEqual(['third', 'second'])
})
