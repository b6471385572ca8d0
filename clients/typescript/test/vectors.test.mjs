// The verdicts on which the clients of all languages must agree.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import {
  SynodError,
  verifyConsistency,
  verifyCoseReceipt,
  verifyFork,
  verifyJsonReceipt,
  verifyRoot,
} from 'synod-client'
import { unchanged } from '../dist/unchanged.js'
import { runVerifier } from '../dist/verifier.js'

const read = name => readFileSync(new URL(name, import.meta.url))
const casesOf = name => JSON.parse(read(`../../../${name}`)).cases
const bytes = text => Buffer.from(text, 'base64')

const kinds = {
  cose_receipt: (c, options) => verifyCoseReceipt(bytes(c.receipt), options),
  json_receipt: (c, options) => verifyJsonReceipt(c.receipt, options),
  root: (c, options) => verifyRoot(c.root, options),
  consistency: c => verifyConsistency(c.older, c.newer, c.proof),
  fork: (c, options) => verifyFork(c.fork, options),
}

async function verdictOf(c) {
  try {
    await kinds[c.kind](c, {
      serviceCertificate: c.service_certificate,
      endorsements: c.endorsements?.map(bytes),
      transactionId: c.transaction_id,
      claimsDigest: c.claims_digest,
    })
    return 'ok'
  } catch (error) {
    return error instanceof SynodError ? error.kind : error.stack
  }
}

async function compare(cases, verdict) {
  assert.ok(cases.some(c => c.verdict === 'ok') && cases.some(c => c.verdict !== 'ok'))
  const wrong = []
  for (const c of cases) {
    const got = await verdict(c)
    if (got !== c.verdict) wrong.push(`${c.name}: ${got}, want ${c.verdict}`)
  }
  assert.deepEqual(wrong, [])
}

test('receipts, roots, proofs and forks', () => compare(casesOf('receipt/testdata/clients/vectors.json'), verdictOf))

test('whom to trust', async () => {
  const module = await WebAssembly.compile(read('../verifier.wasm'))
  await compare(casesOf('internal/trust/testdata/vectors.json'), async c => {
    const { error, trusted, need } = await runVerifier(module, c.input)
    return trusted ? 'ok' : error ? `${error.stage}/${error.reason}` : `needs ${need}`
  })
})

test('a trust file needs the verifier unless all is unchanged', async () => {
  const file = JSON.parse(read('../../../internal/trust/testdata/unchanged.json'))
  for (const c of file.cases) {
    const texts = { ...file.texts }
    for (const [name, old, next] of c.edits) texts[name] = old ? texts[name].replace(old, next) : next
    const [state, linked] = [JSON.parse(texts.state) ?? undefined, texts.linked === 'true']
    const accepted = await unchanged(
      { policy: Buffer.from(texts.policy), peer: texts.node_certificate, state, linked, now: Date.parse(texts.time) },
      async path => ({ status: texts[path] ? 200 : 404, body: Buffer.from(texts[path] ?? '') }),
    )
    assert.equal(accepted !== undefined, c.verdict === 'unchanged', c.name)
    if (accepted) assert.deepEqual([!accepted.floor, accepted.previous], [linked, state?.previous ?? []], c.name)
  }
})
