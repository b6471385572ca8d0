// The members that the verifier has seen go into the state, and back to the verifier.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { connect } from 'synod-client'
import { checkTrust } from '../dist/trust.js'
import { service, start } from './mock.mjs'

const read = name => readFileSync(new URL(name, import.meta.url))
const { cases } = JSON.parse(read('../../../internal/trust/testdata/vectors.json'))
const verifier = WebAssembly.compile(read('../verifier.wasm'))

/** Checks a node that responds as in a vector, but lacks the endpoint `lacking`. */
function check(t, name, state, lacking) {
  const { input } = cases.find(c => c.name === name)
  t.mock.timers.reset()
  t.mock.timers.enable({ apis: ['Date'], now: new Date(input.time) })
  const probe = {
    peer: input.node_certificate,
    async send(url) {
      const { status, body } = input.responses[url.pathname + url.search] ?? { status: 404, body: '' }
      const chunks = [Buffer.from(body, 'base64')]
      return { status: url.pathname === lacking ? 503 : status, headers: new Headers(), chunks }
    },
  }
  const anchor = { policy: Buffer.from(input.policy, 'base64'), verifier: () => verifier }
  return checkTrust(anchor, probe, new URL('https://node.invalid'), state, t.signal)
}

test('members who were seen replaced sign no succession', async t => {
  const state = { version: 1, ...(await check(t, 'signed change of members')) }
  const name = 'succession by members whom the state has seen replaced'
  await assert.rejects(check(t, name, state), /later members/)
})

test('an interface need not show whether members are committed', async t => {
  const accepted = await check(t, 'signed change of members', undefined, '/node/watch')
  assert.doesNotMatch(accepted.service_certificate, /SYNOD MEMBERS/)
})

test('a store keeps the members, also beside a pin', async t => {
  const { url } = await start(t)
  let saved
  const state = { load: () => saved, save: json => void (saved = json) }
  const write = async () => {
    const client = await connect(url, { serviceCertificate: service.cert, state })
    t.after(() => client.close())
    await client.write('/app/write')
    return JSON.parse(saved)
  }
  const first = await write()
  first.service_certificate += '-----BEGIN SYNOD MEMBERS-----\ne30=\n-----END SYNOD MEMBERS-----\n'
  saved = JSON.stringify(first)
  const second = await write()
  assert.notDeepEqual(second.root, first.root)
  assert.equal(second.service_certificate, first.service_certificate)
})
