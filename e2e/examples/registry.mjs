// A visitor reads and checks the register that registry.py has filled, and becomes an issuer.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { check, govern, launch, look, service, visit } from './harness.mjs'

const [python, example] = process.argv.slice(2)
const markup = '<img src=x onerror="document.title=1"></script>'
const browser = await launch()
try {
  const s = await visit(browser)
  const { page } = s
  s.expected.push(/status of 503/) // the page asks again until a receipt is there
  const sees = (where, text) => page.locator(where).getByText(text).first().waitFor()
  const press = name => page.getByRole('button', { name, exact: true }).click()
  const listed = () => page.locator('#entries tbody a').allTextContents()
  const saved = async (name, file) => {
    const [download] = await Promise.all([page.waitForEvent('download'), press(name)])
    await download.saveAs(join(service.dir, file))
  }
  const proven = async index => {
    await sees('#entry', `Proven: it is entry ${index} in`)
    await sees('#entry', 'Proven: the service has signed a receipt')
  }

  await sees('#state', 'This browser keeps the checkpoint')
  await sees('#rules', 'Müller & <b>Söhne</b>')
  await sees('#entries', markup)
  assert.deepEqual(await listed(), ['10', '9', '8', '7', '6', '5', '4', '3', '2', '1'])
  await press('Older')
  await page.getByRole('button', { name: 'Newer' }).waitFor()
  assert.deepEqual(await listed(), ['0'])
  await press('Newer')

  // Untrusted texts stay text.
  await page.getByRole('link', { name: 'Entry 10' }).click()
  await proven(10)
  assert.equal(await page.getByRole('region', { name: 'Payload' }).textContent(), markup)
  assert.equal(await page.locator('main img, main b').count(), 0)
  await look(s, 'registry-entry')
  await page.getByRole('link', { name: 'Entry 9' }).click()
  await proven(9)
  await sees('#entry', 'not UTF-8 text')

  // A file from pyscitt, twice, and one that is no statement.
  s.expected.push(/status of 40[03]/)
  for (const [file, text] of [
    ['payload.txt', 'is not a COSE_Sign1 message'],
    ['upload.cose', 'Registered as entry 11.'],
    ['upload.cose', 'is entry 11 already'],
  ]) {
    await page.getByLabel('File from').setInputFiles(join(service.dir, file))
    await press('Register')
    await sees('#upload', text)
  }
  await proven(11)
  await page.getByLabel('Exact subject').fill('pkg:npm/@acme/widget?arch=arm&os=linux')
  await press('Find')
  await sees('#entries', '1 entry, newest first')
  assert.deepEqual(await listed(), ['11'])

  // A key in the browser may register after the vote that the page suggests.
  await page.getByLabel('Name for a new key').fill('Zoë')
  await press('Create key')
  await page.getByLabel('Subject', { exact: true }).fill('audit 2026')
  await page.getByLabel('Text', { exact: true }).fill('Geprüft: keine Mängel.')
  await press('Sign and register')
  await sees('#sign', 'Members have not admitted the issuer did:jwk:')
  await page.getByText('How to get access').click()
  const command = await page.locator('#keys pre').filter({ hasText: 'did:jwk' }).textContent()
  govern(...command.replace('=NAME', '=Zoë').split(' ').slice(1, -2), '--vote')
  await press('Sign and register')
  await sees('#sign', 'Registered as entry 12.')
  await proven(12)
  await sees('#entry', 'Geprüft: keine Mängel.')
  await sees('#state', 'Proven: what this browser saw before (12 entries) is unchanged.')
  await look(s, 'registry-signed')

  // What the page saves is what the tools read.
  mkdirSync(join(service.dir, 'saved'))
  await saved('Download service keys', 'saved/keys.cbor')
  await saved('Download checkpoint', 'checkpoint.json')
  await saved('Download with receipt', 'entry.cose')
  const run = (binary, ...args) => execFileSync(binary, args, { cwd: service.dir, encoding: 'utf8' })
  run('curl', '-fsS', '--cacert', service.service_cert, '-o', 'proof.json', `${service.url}/proofs/inclusion?index=12&size=13`)
  assert.match(run(python, join(example, 'verify.py'), 'inclusion', '--trust', 'saved', 'entry.cose', 'checkpoint.json', 'proof.json'), /^Proven/)
  assert.match(run(python, '-m', 'pyscitt.cli.main', 'validate', 'entry.cose', '--service-trust-store', 'saved', '--offline'), /"transparent": true/)

  // The page notices changed responses. It has the checkpoint of size 13; entry 13 makes the proof longer than nothing.
  const changed = (pattern, change) =>
    page.route(pattern, async route => {
      const response = await route.fetch()
      const body = await response.body()
      if (response.ok()) change(body)
      await route.fulfill({ response, body })
    })
  await changed('**/proofs/**', body => {
    const at = body.indexOf('["') + 2
    body[at] = body[at] === 0x30 ? 0x31 : 0x30
  })
  await changed('**/statement', body => {
    body[body.length - 1] ^= 1
  })
  await page.getByLabel('Text', { exact: true }).fill('One more.')
  await press('Sign and register')
  await sees('#state', 'NOT proven to continue what this browser saw before')
  await sees('#entry', 'NOT proven. The receipt is for other content.')
  await sees('#entry', 'NOT proven. The proof does not show that this statement is entry 13.')
  await look(s, 'registry-changed')

  // The earlier checkpoint was kept, and the true proof continues it.
  await page.unrouteAll()
  await page.reload()
  await sees('#state', 'Proven: what this browser saw before (13 entries) is unchanged.')
  await proven(13)
  await check(s, 'registry')
} finally {
  await browser.close()
}
