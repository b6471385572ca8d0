import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import type { Bytes } from './bytes'
import { lockWithPassphrase, openWithPassphrase } from './lock'
import { decryptKey, WrongPassphrase } from './pbes2'

const forms = ['B\u00e4ren-T\u00fcr', 'Ba\u0308ren-Tu\u0308r']

const openssl = (args: string, input?: Uint8Array) =>
  new Uint8Array(execFileSync('openssl', args.split(' '), { input })) as Bytes

test.each(forms)('a key file of OpenSSL opens with either form of its passphrase: %j', async made => {
  const key = openssl('genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256')
  const file = openssl(`pkcs8 -topk8 -v2 aes-256-cbc -outform der -passout pass:${made}`, key)
  const plain = openssl('pkcs8 -topk8 -nocrypt -outform der', key)
  for (const typed of forms) expect(await decryptKey(file, typed)).toEqual(plain)
  await expect(decryptKey(file, 'Baren-Tur')).rejects.toThrow(WrongPassphrase)
})

test.each(forms)('the lock opens with either form of its passphrase: %j', { timeout: 60_000 }, async made => {
  const pkcs8 = new Uint8Array([1, 2, 3])
  const copy = await lockWithPassphrase({ memberId: 'm', pkcs8 }, made)
  for (const typed of forms) expect((await openWithPassphrase('m', copy, typed)).pkcs8).toEqual(pkcs8)
  await expect(openWithPassphrase('m', copy, 'Baren-Tur')).rejects.toThrow(WrongPassphrase)
})
