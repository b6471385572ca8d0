// Password managers' extensions return the result of the PRF in other forms than the standard's buffer.
import { afterEach, expect, test, vi } from 'vitest'
import { base64 } from './bytes'
import { lockWithPasskey, openWithPasskey } from './passkey'

afterEach(() => vi.unstubAllGlobals())

function respondWith(first: unknown) {
  const credential = async () => ({
    rawId: new Uint8Array([1, 2, 3]).buffer,
    response: { authenticatorData: new Uint8Array(37).fill(5).buffer },
    getClientExtensionResults: () => ({ prf: { enabled: true, results: { first } } }),
  })
  vi.stubGlobal('navigator', { credentials: { create: credential, get: credential } })
}

const lock = () => lockWithPasskey({ memberId: 'm', pkcs8: new Uint8Array([9]) }, 'North', 'manager', [])
const secret = Uint8Array.from({ length: 32 }, (_, i) => 255 - i)
const ending = (last: unknown) => [...secret.slice(1), last]

test.each([
  ['a buffer', secret.buffer],
  ['an array', [...secret]],
  ['a typed array', secret],
  ['a part of a larger buffer', new DataView(Uint8Array.of(0, ...secret, 0).buffer, 1, 32)],
  ['an object with indices', JSON.parse(JSON.stringify(secret))],
  ['base64', base64(secret)],
  ['base64url', base64(secret).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')],
])('a passkey whose result is %s locks a key, and is the same secret as in a buffer', async (_, first) => {
  respondWith(first)
  const copy = await lock()
  for (const result of [first, secret.buffer]) {
    respondWith(result)
    expect([...(await openWithPasskey('m', [copy])).pkcs8]).toEqual([9])
  }
  respondWith(ending(0))
  await expect(openWithPasskey('m', [copy])).rejects.toThrow('no longer decrypts')
})

test.each([
  ['a short buffer', new ArrayBuffer(31)],
  ['a long array', [...secret, 1]],
  ['an array with holes', Array(32)],
  ['a number', 32],
  ['an object with only a length', { length: 32, byteLength: 32 }],
  ['an object with other keys', Object.fromEntries([...secret].map((v, i) => [i + 1, v]))],
  ['a text of 32 characters', 'a'.repeat(32)],
  ...[256, -1, 1.5, Number.NaN, '7', null].map((v): [string, unknown] => [`an array with ${v}`, ending(v)]),
])('a passkey whose result is %s is refused', async (_, first) => {
  respondWith(first)
  await expect(lock()).rejects.toThrow('not a secret of 32 bytes')
})

test('a passkey without a result lacks the extension', async () => {
  respondWith(undefined)
  await expect(lock()).rejects.toThrow('lacks the PRF extension')
})
