// Verdicts on a ledger and its entries, while the server's responses are altered and the inputs change.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hands, look } from './apps.mjs'

// The files of another service, and its certificates.
const directory = join(import.meta.dirname, '../../internal/store/check/testdata/ledger')
const foreign = readdirSync(directory).map(name => ({ name, mimeType: '', buffer: readFileSync(join(directory, name)) }))
const foreignCertificates = foreign
  .flatMap(f => [...f.buffer.toString('latin1').matchAll(/ccf\.gov\.service\.info.{1,100}?"cert":("[^"]+")/gs)])
  .map(match => JSON.parse(match[1]))
  .join('')

// verdictAfter presses a button, and returns the verdict's kind and text.
async function verdictAfter(s, name) {
  const box = s.page.locator('[data-verdict]')
  assert.equal(await box.count(), 0, 'a verdict on earlier input')
  await hands(s).button(name).click()
  return `${await box.getAttribute('data-verdict')}: ${await box.innerText()}`
}

// ledgerPage needs a network whose first entry has the word Opening.
export async function ledgerPage(s, origin, network) {
  const { page } = s
  const verdictOf = async (path, name) => {
    await page.goto(`${origin}/portal/networks/${network}/ledger${path}`)
    const verdict = await verdictAfter(s, name)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    return verdict
  }
  const entry = () => verdictOf('/1', 'Fetch and verify the receipt')
  const alter = address =>
    page.route(address, async route => {
      const response = await route.fetch()
      const text = (await response.body()).toString('latin1').replace('"Opening"', '"Closing"')
      await route.fulfill({ response, body: Buffer.from(text, 'latin1') })
    })
  assert.match(await entry(), /^verified: .*Fingerprint [0-9a-f]{64}.*"Opening"/s)
  await look(s, 'transaction')
  await alter(/\/v1\/.*\/ledger\/1$/)
  assert.match(await entry(), /^refused: .*other content/s)
  await look(s, 'transaction-altered')
  await alter(/\/v1\/.*\/(ledger\/1$|chunks\/)/)
  assert.match(await entry(), /^refused: .*content differs/s)
  await page.route(/receipt\?transaction_id/, route => route.continue({ url: route.request().url().replace('=2.1', '=2.3') }))
  assert.match(await entry(), /^refused/)

  // The server offers another service's files, and hides that service's certificates behind the pinned one.
  const chunks = foreign.map(f => ({ file: f.name, first: 1, last: 1, size_bytes: f.buffer.length, committed: true }))
  await page.route(/\/v1\/.*\/ledger\?/, route => route.fulfill({ json: { chunks, rows: [] } }))
  await page.route(/\/chunks\//, route => route.fulfill({ body: foreign.find(f => route.request().url().endsWith(f.name)).buffer }))
  await page.evaluate(appendToPin, [network, foreignCertificates])
  assert.match(await verdictOf('', 'Verify the whole ledger'), /^refused: .*does not belong/s)
  await look(s, 'ledger-foreign')
}

// appendToPin runs in the page. It stores a pin as releases up to 0.3.0 did after a change of identity.
async function appendToPin([network, text]) {
  const done = request => new Promise(resolve => request.addEventListener('success', () => resolve(request.result)))
  const change = (await done(indexedDB.open('synod'))).transaction('pins', 'readwrite')
  const pin = await done(change.objectStore('pins').get(network))
  change.objectStore('pins').put({ ...pin, certificate: pin.certificate + text })
  await new Promise(resolve => change.addEventListener('complete', resolve))
}

// withoutLastEntry returns an open ledger file without its last entry.
function withoutLastEntry(file) {
  const next = at => at + 8 + file.buffer.readUIntLE(at + 2, 6)
  let at = 8
  while (next(at) < file.buffer.length) at = next(at)
  return { ...file, buffer: file.buffer.subarray(0, at) }
}

// chosenFiles needs verify.html, and the certificate of any network.
export async function chosenFiles(s, certificate) {
  const { page } = s
  const { button, dialog } = hands(s)
  const verify = () => verdictAfter(s, 'Verify')
  const choose = files => page.getByLabel('Files or a directory').setInputFiles(files)
  const trust = text => page.getByLabel('Service certificate').fill(text)
  await button('A ledger').click()
  await choose(foreign.map(f => (f.name.endsWith('.committed') ? f : withoutLastEntry(f))))
  assert.match(await verify(), /^consistent: .*does not know whose/s)
  assert.doesNotMatch(await page.locator('main').innerText(), /verified|intact/i)
  await look(s, 'files-consistent')
  await trust(' \n')
  assert.match(await verify(), /^refused: .*only spaces/s)
  await trust(certificate + foreignCertificates)
  const signed = /^verified: .*fingerprint [0-9a-f]{64}.*?(\d+) entries.*up to \d+\.\1\..*unsigned.*up to (\d+\.\d+)/s
  const verdict = await verify()
  assert.match(verdict, signed)
  await page.getByLabel('Filter by transaction').fill(signed.exec(verdict)[2])
  await look(s, 'files-unsigned')
  await page.locator('[data-signed=false] button').click()
  await dialog.getByText('This entry is unsigned').waitFor()
  await dialog.getByText('Digests', { exact: true }).click()
  await dialog.getByText('Leaf', { exact: true }).waitFor()
  await button('Close').click()
  await choose(foreign.filter(f => f.name !== 'ledger_21-30.committed'))
  assert.match(await verify(), /^refused: .*21 to 30/s)
  await page.getByLabel('Expected transaction').fill('0.0')
  assert.match(await verify(), /^refused: .*no transaction ID/s)

  await button('Evidence of a node').click()
  await page.getByLabel('Evidence as text').fill('00')
  await page.getByLabel('Policy file').setInputFiles({ name: 'policy.json', mimeType: '', buffer: Buffer.alloc(0) })
  assert.match(await verify(), /^refused: .*policy.json is empty/s)
}
