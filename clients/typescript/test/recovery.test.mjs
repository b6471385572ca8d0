// In a browser, TLS does not depend on the service's key, so nothing has to fail when the service is recovered.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pinnedTransport } from '../dist/https.js'
import { Service } from '../dist/service.js'
import { Session } from '../dist/session.js'
import { Certificate } from '../dist/x509.js'
import { identity, service, start } from './mock.mjs'

const recovered = identity('recovered')
const calls = { root: client => client.sync(), receipt: client => client.write('/app/write') }

for (const [name, call] of Object.entries(calls)) {
  test(`a ${name} with another key starts a trust check`, async t => {
    const { url, ledger } = await start(t)
    const session = new Session({
      nodes: [new URL(url)],
      timeout: 60_000,
      dial: () => pinnedTransport(Certificate.fromPEM(service.cert)),
      checkTrust: async () => ({ service_certificate: ledger.signer.cert, previous: [], hardware: false }),
    })
    await session.open({})
    t.after(() => session.close())
    const client = new Service({ session })
    Object.assign(ledger, { signer: recovered, view: 4 }).append('')
    await call(client)
    assert.equal(client.fingerprint, recovered.fingerprint)
  })
}
