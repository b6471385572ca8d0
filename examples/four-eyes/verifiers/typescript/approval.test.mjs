// The cases that all three verifiers share. testdata/README.md describes them.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Refusal, trust, verify } from './dist/approval.mjs'

const read = name => readFileSync(new URL(`../testdata/${name}`, import.meta.url), 'utf8')
const { defaults, cases } = JSON.parse(read('cases.json'))
assert.ok(cases.length > 0)

function outcome(c) {
  const saved = text => (c.encoding ? Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, c.encoding) : Buffer.from(text))
  let text = read(c.file)
  if (c.edit) {
    assert.match(text, new RegExp(c.edit[0]))
    text = text.replace(new RegExp(c.edit[0]), () => c.edit[1])
  }
  const certs = saved(c.trust.split(' ').map(read).join(''))
  try {
    verify(trust(certs), saved(text + ' '.repeat(c.pad ?? 0)), c.system, c.change, new Date(c.at))
    return 'allowed'
  } catch (error) {
    return error instanceof Refusal ? error.reason : 'failed'
  }
}

for (const c of cases) test(c.name, () => assert.equal(outcome({ ...defaults, ...c }), c.want))
