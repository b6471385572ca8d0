import { app, expect, test } from 'synod:test'
import { base64, hex, numberedLists, sha256 } from 'kit/app'

declare const ccf: any

const caller = { user: { id: 'a1' } }

test('base64 and SHA-256 give the values of RFC 4648 and FIPS 180', () => {
  const letters = (text: string) => Uint8Array.from(text, letter => letter.charCodeAt(0))
  expect(['', 'f', 'fo', 'foo', 'foob'].map(text => base64(letters(text)))).toEqual(['', 'Zg==', 'Zm8=', 'Zm9v', 'Zm9vYg=='])
  expect(hex(sha256('abc'))).toBe('ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad')
})

test('a body loses its byte-order mark, and must be UTF-8', () => {
  expect(app.post('/notes', { caller, body: '\uFEFFé\uFFFD' }).status).toBe(204)
  expect(app.post('/mine', { caller }).json().notes).toEqual(['é\uFFFD'])
  expect(app.post('/notes', { caller, body: Uint8Array.of(0x63, 0xe9) }).json().error.message).toContain('not UTF-8')
})

test('an HttpError is a response in the format of the service', () => {
  const response = app.post('/notes', { caller, body: 'no' })
  expect([response.status, response.json()]).toEqual([400, { error: { code: 'InvalidInput', message: 'Not this note.' } }])
})

test('a list has the items that the code of 0.3.0 added during a rollback', () => {
  const lists = numberedLists<string>('lists')
  lists.add('ann', 'makes the sum ready')
  ccf.kv.lists.set(ccf.strToBuf('["bo","1"]'), ccf.strToBuf('"old"'))
  expect([lists.add('bo', 'new'), lists.add('bo', 'newer')]).toEqual([2, 3])
  expect(lists.page('bo', undefined).items.map(({ item }) => item)).toEqual(['newer', 'new', 'old'])
})
