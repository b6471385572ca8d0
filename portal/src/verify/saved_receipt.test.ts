import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { savedReceipt } from './saved_receipt'

const read = (name: string) => readFileSync(join(__dirname, '../../../receipt/testdata/saved', name))

test('a receipt is saved as the other programs save it', () => {
  for (const [format, received, saved] of [
    ['cose', 'receipt.cose', 'cose.json'],
    ['json', 'receipt.json', 'receipt.json'],
  ] as const) {
    const text = savedReceipt({ format, bytes: new Uint8Array(read(received)) })
    expect(JSON.parse(text)).toEqual(JSON.parse(read(saved).toString()))
  }
})
