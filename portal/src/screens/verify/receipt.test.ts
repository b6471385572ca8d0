import { expect, test } from 'vitest'
import { utf8 } from '../../crypto/bytes'
import type { ReceiptVerdict } from '../../verify/verifier'
import { withFile } from './notarized_file'
import { readReceipt, readReceiptFile } from './receipt_text'

const line = JSON.stringify({ contents: 'a', receipt: {} })

test('an export gets the command that verifies it', async () => {
  const exports = [
    `${line}\n${line}\n`,
    `\ufeff${line}\r\n\r\n${line}`,
    '{"export":{},"contents":"a"}\n',
    '{"export":{}}\n{"manifest":{}}\n',
    '{"manifest":{},"receipt":{}}',
    'transactionId,time,contents\r\n2.9,,a\r\n',
  ]
  for (const text of exports) expect(() => readReceipt(text)).toThrow('synod entry verify')
  for (const content of [...exports, new Uint8Array([0x1f, 0x8b, 8])])
    await expect(readReceiptFile(new Blob([content]))).rejects.toThrow('synod entry verify')
  await expect(readReceiptFile({ size: 5e9 } as Blob)).rejects.toThrow('synod entry verify') // and is not read
})

test('a receipt is not taken for an export', () => {
  for (const text of [line, JSON.stringify(JSON.parse(line), null, 2), '{"proof":[]}'])
    expect(readReceipt(`${text}\n`)).toEqual(utf8(text))
})

test('a file is verified only by a valid receipt of exactly its digest', async () => {
  const contents = '{"sha256":"ab"}'
  const entry = { collectionId: 'a', contents, transactionId: '2.9' }
  const valid = { verified: true, kind: 'JSON', is_signature: false, steps: [], entry, notarized: { salted: false } }
  const check = (change: Partial<ReceiptVerdict>, hasSalt = false) =>
    withFile({ ...valid, ...change }, 'a.pdf', hasSalt, async () => ({ hex: 'ab', contents }))
  expect(await check({})).toMatchObject({ verified: true, file: 'a.pdf' })
  for (const refused of await Promise.all([
    check({ verified: false }),
    check({ entry: { ...entry, contents: '{"sha256":"ac"}' } }),
    check({ entry: undefined, notarized: undefined }),
    check({ entry: undefined, notarized: undefined, hidden: true }),
    check({ notarized: { salted: true } }),
    check({}, true),
  ])) {
    expect(refused.verified).toBe(false)
    expect(refused.file).toBeUndefined()
  }
})
