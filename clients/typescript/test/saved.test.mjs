// Each program verifies the receipts that the others save.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ReceiptError, verifyReceipt } from 'synod-client'

const saved = new URL('../../../receipt/testdata/saved/', import.meta.url)
const read = name => readFileSync(new URL(name, saved))
const trust = { serviceCertificate: read('service_cert.pem') }

test('saved receipts verify unless they are changed, and are saved again in one format', async () => {
  const names = readdirSync(saved).filter(name => /\.(json|cose)$/.test(name))
  assert.ok(names.length > 12)
  for (const name of names) {
    const receipt = await verifyReceipt(read(name), trust)
    assert.equal(receipt.transactionId, '2.11', name)
    const common = read(receipt.format === 'cose' ? 'cose.json' : 'receipt.json')
    assert.deepEqual(JSON.parse(JSON.stringify(receipt)), JSON.parse(common), name)
    const text = read(name).toString()
    const changes = { '"2.11"': '"2.12"', [receipt.claimsDigest]: '11'.repeat(32), café: 'cafe', '["a"]': '["b"]' }
    for (const [from, to] of Object.entries(changes).filter(([from]) => text.includes(from))) {
      await assert.rejects(verifyReceipt(text.replace(from, to), trust), ReceiptError, `${name}: ${from}`)
    }
  }
})
