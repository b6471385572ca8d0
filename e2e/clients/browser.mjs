// The TypeScript client in Chromium, on pages that the service does not serve. browser_test.go runs this.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { launch, open } from '../portal/browser.mjs'

const settings = JSON.parse(readFileSync(process.argv[2]))

// run connects in the page with some options, and makes one write. It returns the outcome or the error.
const run = (page, options, path, more) =>
  page.evaluate(
    async ([{ url, policy }, options, path, more]) => {
      try {
        const service = await synod.connect(url, { policy, state: 'synod', ...options })
        const result = await service.write(path, {}, more)
        const { transactionId } = await synod.verifyCoseReceipt(result.receipt.bytes, { serviceCertificate: service.state.service_certificate })
        return { ...result.json(), proven: transactionId === result.transactionId, fingerprint: service.fingerprint, root: service.state.root }
      } catch ({ stage, kind, status, message }) {
        return { stage, kind, status, message }
      }
    },
    [settings, options, path, more],
  )

function expect(outcome, wanted) {
  for (const [name, value] of Object.entries(wanted)) assert.equal(outcome[name], value, `${name} of ${JSON.stringify(outcome)}`)
}

const browser = await launch()
try {
  const { page, requests } = await open(browser, settings.listed)
  const { token, signer } = settings
  const saved = () => page.evaluate(() => localStorage.getItem('synod'))
  await page.goto(settings.listed)

  const fingerprint = createHash('sha256').update(settings.serviceKey, 'base64').digest('hex')
  expect(await run(page, { token }, '/app/token/a', { claims: 'a=1' }), { value: 1, caller: 'alice', proven: true, fingerprint })
  assert.ok(requests.some(request => request.url().endsWith('/verifier.wasm')), 'the policy needs the verifier')
  expect(await run(page, { token }, '/app/token/a', { claims: 'a=7' }), { stage: 'receipt', kind: 'claims' })
  expect(await run(page, {}, '/app/token/a'), { stage: 'request', status: 401, kind: 'InvalidAuthenticationInfo' })
  const signed = await run(page, { signer }, '/app/cose/a', { claims: 'a=3' })
  expect(signed, { value: 3, proven: true })

  // After a reload, the client asks for a proof from the root that it had.
  await page.reload()
  assert.deepEqual(JSON.parse(await saved()).root, signed.root)
  requests.length = 0
  expect(await run(page, { token }, '/app/token/a'), { value: 4, proven: true })
  const first = requests.find(request => request.url().includes('/node/root'))
  assert.equal(new URL(first.url()).searchParams.get('since'), signed.root.transaction_id.split('.')[1])

  // A service that shows that earlier root again is refused.
  const before = await saved()
  const headers = { 'access-control-allow-origin': settings.listed }
  await page.route('**/node/root*', route => route.fulfill({ headers, json: { root: signed.root } }))
  expect(await run(page, { token }, '/app/token/a'), { stage: 'history', kind: 'rollback' })
  assert.equal(await saved(), before)
  await page.unrouteAll()

  await page.goto(settings.other)
  const refused = await run(page, { token }, '/app/token/a')
  expect(refused, { stage: 'connection' })
  assert.match(refused.message, /cors\.origins/)
  await page.goto(settings.listed)
  expect(await run(page, { token }, '/app/token/a'), { value: 5 })
} finally {
  await browser.close()
}
