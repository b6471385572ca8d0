// From the wizard to a verified entry of a ledger: with lost responses, hostile text, a changed receipt, and a
// key without a role. notary.mjs adds files, and erasure.mjs retention, a deletion and a restore.
//
// usage: node entries.mjs SIGN-IN-ADDRESS DIR
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate, createPrivateKey } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { hands, look } from './apps.mjs'
import { kept, launch, open, picture, pinned, shots } from './browser.mjs'
import { erase, undelete } from './erasure.mjs'
import { notarize, verifyOffline } from './notary.mjs'
import { chosenFiles, ledgerPage } from './verdicts.mjs'

const [address, dir] = process.argv.slice(2)
const browser = await launch()
const me = await open(browser, address)
const { page } = me
const { button, link, table, dialog, go } = hands(me)
const field = (label, at = page) => at.getByLabel(label, { exact: true })
const verified = () => dialog.getByText('Verified in this browser').waitFor()
const LONG = 3000 // bytes: more than a handshake or any other request has
const hostile = `<img src=x onerror=alert(1)> pay \u202e100 "€"\n</pre>${' long'.repeat(LONG / 5)}`
const shown = hostile.replace('\u202e', '⟨U+202E⟩')
const collection = '<b>payroll</b> &a=%2F+#'

async function save(control, name) {
  const [file] = await Promise.all([page.waitForEvent('download'), button(control).click()])
  await file.saveAs(join(dir, name))
  return readFileSync(join(dir, name), 'utf8')
}

const isUnconfirmed = () => new Promise(done => {
  indexedDB.open('synod').onsuccess = e => {
    e.target.result.transaction('drafts').objectStore('drafts').count('unconfirmed audit').onsuccess = got => done(got.target.result)
  }
})

// found returns the service's certificate, and a function that runs the snippet of Connect with the founder's key.
async function found() {
  await page.goto(address)
  await link('Create network').click()
  await page.getByRole('radio', { name: /^Ledger/ }).check()
  await field('Name').fill('audit')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await field('Your name').fill('alice')
  const passphrase = 'correct horse'
  for (const label of ['Passphrase of your key file', 'Repeat the passphrase']) await field(label).fill(passphrase)
  await kept(me, 'ledger-wizard')
  const key = await save('Create network', 'user0_cert.pem')
  writeFileSync(join(dir, 'user0_privk.pem'), createPrivateKey({ key, passphrase }).export({ type: 'pkcs8', format: 'pem' }))
  await link('Append an entry').waitFor()
  assert.equal(await link('Application').count(), 0)
  await pinned(page, 'audit', pin => pin.trustFile?.consortium.floor && !pin.trustFile.relayed)
  // appendTwice refuses tunnels for a while, so the check of the activation has to be over.
  for (const end = Date.now() + 120e3; await page.evaluate(isUnconfirmed); ) assert.ok(Date.now() < end, 'no node has confirmed the activation')
  await pinned(page, 'audit', pin => pin.lastState)
  await page.getByText('Code for a client').click()
  const snippet = await field('The snippet').innerText()
  await kept(me, 'ledger-overview')
  return {
    certificate: await save('Download service_cert.pem', 'service_cert.pem'),
    appendByCurl: () => execFileSync('sh', ['-c', snippet], { cwd: dir, stdio: 'pipe' }),
  }
}

async function appendTwice() {
  await link('Append an entry').click()
  await field('Contents', dialog).fill(hostile)
  await field('Collection', dialog).fill(collection)
  await field('Tags', dialog).fill('q4, <i>urgent</i>')
  await page.getByText('No entries').waitFor()
  // Two writes lose their responses, and then the server opens no more tunnels. Only its size tells a write from
  // the requests that the page makes in the background, at any time.
  let writes = 0
  me.expected.push(/status of 409 .*\/tunnels$/)
  await me.context.route('**/tunnels', route => (writes < 2 ? route.continue() : route.fulfill({ status: 409, json: { error: { message: 'No tunnel.' } } })))
  await me.context.route('**/tunnels/*', async route => {
    if (atob(route.request().postDataJSON()?.data ?? '').length < LONG) return route.continue()
    writes++
    await route.fetch()
    await route.fulfill({ json: { data: '', closed: true } })
  })
  await button('Append entry', dialog).click()
  await dialog.getByText('The outcome is not known').waitFor()
  await me.context.unrouteAll({ behavior: 'wait' })
  assert.ok(writes > 0, 'no write has lost its response')
  await look(me, 'entry-retry')
  await button('Cancel').click()
  for (let i = 0; i < 100 && !(await table('Entries').count()); i++) await button('Refresh').click()
  await button(collection).waitFor() // the first attempt has written
  await button('Append entry').click()
  await button('Append entry', dialog).click()
  await verified()
  assert.equal(await field('The contents').innerText(), shown)
  await look(me, 'entry')
  const receipt = await save('Download receipt', 'receipt.json')
  assert.deepEqual(Object.keys(JSON.parse(receipt)), ['applicationClaims', 'receipt', 'state', 'transactionId']) // no metadata
  await button('Close').click()
  return receipt
}

async function list(appendByCurl) {
  for (let i = 0; i < 27; i++) appendByCurl()
  await go('Overview')
  await link('Invite members').waitFor()
  assert.equal(await link('Append an entry').count(), 0, 'the first step is done')
  await link('Entries').click()
  await button('Older').click()
  await page.getByText('Page 2 · 3 entries').waitFor() // the retries have added none
  await look(me, 'entries')
  await button('<i>urgent</i>').click()
  await button(collection).waitFor()
  await button(/^Verify /).click() // fails if there are several
  await verified()
  await button('Close').click()
  for (const r of me.requests) {
    const tunnelled = r.url().includes('/tunnels/') ? atob(r.postDataJSON()?.data ?? '') : r.postData()
    assert.doesNotMatch(`${page.url()} ${r.url()} ${tunnelled}`, /onerror|payroll|urgent/)
  }
}

async function filter() {
  const rows = button(/^Verify /)
  const search = async (label, value, shows) => {
    await field(label).fill(value)
    await button('Filter').click()
    await shows.waitFor()
  }
  const none = page.getByText('No matching entries')
  const writer = await table('Entries').getByRole('button', { name: /^([0-9A-F]{2}:){31}/ }).innerText()
  await search('Writer', 'nobody', none)
  await search('Writer', writer, rows)
  await search('Until', '2020-01-01T00:00', none)
  await search('Until', '2999-01-01T00:00', rows)
  await search('Since', '2998-01-01T00:00', none)
  await button('Clear filter').click()
  return writer
}

// skippedBackup: the ledger is too young to have a backup, so a deletion without the final one would lose it.
async function skippedBackup() {
  const warning = dialog.getByText('This ledger has no backup')
  const skip = dialog.getByLabel('Make no final backup')
  await go('Settings')
  await button('Delete network').click()
  await skip.waitFor()
  assert.equal(await warning.count(), 0)
  await skip.check()
  await warning.waitFor()
  assert.match(await dialog.textContent(), /DELETE \S+\?skipFinalBackup=true&/)
  await kept(me, 'ledger-delete-unsaved')
  await button('Cancel').click()
  await dialog.waitFor({ state: 'detached' })
  await button('Delete network').click()
  assert.equal(await skip.isChecked(), false)
  await button('Cancel').click()
  await go('Entries')
}

async function users() {
  const row = text => table('Users').getByRole('row').filter({ hasText: text })
  await link('Check who else has a role').click()
  await button('Remove', row(/alice.*Administrator/)).click()
  await button('Remove user').click()
  await dialog.getByText('is the last administrator').waitFor()
  await button('Cancel').click()
  await button('Give a role').click()
  await field('User ID').fill('<b>a?b#c')
  await kept(me, 'ledger-role')
  await button('Give role').click()
  const added = row(/Reader.*<b>a\?b#c/)
  await added.waitFor()
  await look(me, 'ledger-users')
  await button('Remove', added).click()
  await button('Remove user').click()
  await dialog.waitFor({ state: 'detached' })
  await added.waitFor({ state: 'detached' })
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bob -keyout bob.key -out bob.pem'
  execFileSync('openssl', request.split(' '), { cwd: dir, stdio: 'pipe' })
  const { fingerprint256 } = new X509Certificate(readFileSync(join(dir, 'bob.pem')))
  await button('Give a role').click()
  await dialog.getByLabel('certificate file').setInputFiles(join(dir, 'bob.pem'))
  await button('Give role').click()
  await row(fingerprint256).waitFor()
  await go('Entries')
}

async function stranger() {
  await table('Entries').waitFor() // it moves the button, which would lose a click
  await button('Add a user’s key').click()
  await button('Create key').click()
  await page.getByText('needs a role to read this ledger').waitFor()
  await page.getByText(/^([0-9A-F]{2}:){31}[0-9A-F]{2}$/).waitFor()
  assert.equal(await table('Entries').count(), 0)
  await look(me, 'entries-no-role')
  await button('Propose this role').click()
  await button('Propose and accept').click()
  await page.getByText('Accepted', { exact: true }).first().waitFor()
  await go('Entries')
  await page.getByText('Roles in this ledger: Contributor').waitFor()
  await go('Users and tokens')
  await page.getByText('only for the key of an Administrator').waitFor()
  await go('Entries')
}

// renew: a user's certificate ends within 30 days. The new one has the same key, and gets its role by a vote.
async function renew() {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 29 -subj /CN=old -keyout old.key -out old.pem'
  execFileSync('openssl', request.split(' '), { cwd: dir, stdio: 'pipe' })
  assert.equal(await button('Renew').count(), 0)
  await table('Entries').waitFor()
  await button('Add a user’s key').click()
  await dialog.getByText('From files').click()
  await dialog.getByLabel('Certificate and private key').setInputFiles([join(dir, 'old.pem'), join(dir, 'old.key')])
  await button('Import key').click()
  await page.getByText('calls this ledger expires on').waitFor()
  await go('Overview')
  await link('Invite members').waitFor()
  await button('Renew').click()
  await kept(me, 'renew')
  await button('Renew certificate').click()
  await page.getByRole('radiogroup', { name: 'Role' }).getByText('Administrator').click()
  await button('Propose this role').click()
  await button('Propose and accept').click()
  await page.getByText('Accepted', { exact: true }).first().waitFor()
  await go('Entries')
  await page.getByText('Roles in this ledger: Administrator').waitFor()
  assert.equal(await button('Renew').count(), 0)
}

async function offline(receipt, certificate, notarized) {
  const file = pathToFileURL(join(import.meta.dirname, '../../portal/dist/verify.html')).href
  const auditor = await open(browser, file, { offline: true })
  const at = auditor.page
  await at.goto(file)
  await field('Service certificate', at).fill(certificate)
  for (const [text, result] of [
    [receipt.replace(' pay ', ' owe '), 'does not prove this entry'],
    [receipt.replace('"contents"', '"contents":"other","Contents"'), 'appears twice'],
    [receipt.replace('{', '{"contents":"other",'), 'does not prove this entry'], // as in a line of an export
    [receipt.replace('{', '{"collectionId":"other",'), 'does not prove this entry'],
    [receipt.replace(/(?<="writeSetDigest":")\w{8}/, '00000000'), 'do not rely on this receipt'],
    [`\ufeff${receipt}\r\n`, 'It proves this entry'],
  ]) {
    assert.equal(await field('The contents', at).count(), 0)
    await field('Receipt', at).clear()
    await at.getByLabel('Receipt file').setInputFiles({ name: 'r.json', mimeType: 'application/json', buffer: Buffer.from(text) })
    await at.waitForFunction(() => document.querySelector('textarea').value)
    await button('Verify', at).click()
    await at.getByText(result).waitFor()
  }
  assert.equal(await field('The contents', at).innerText(), shown)
  await look(auditor, 'entry-offline')
  await verifyOffline(auditor, notarized)
  await chosenFiles(auditor, certificate)
}

try {
  const { certificate, appendByCurl } = await found()
  const receipt = await appendTwice()
  await list(appendByCurl)
  const writer = await filter()
  const notarized = await notarize(me, { dir, save, writer })
  await skippedBackup()
  await users()
  await stranger()
  await renew()
  await ledgerPage(me, new URL(address).origin, 'audit')
  await page.goto(new URL('/portal/networks/audit/entries', address).href)
  await erase(me, notarized.file)
  await undelete(me)
  assert.deepEqual(me.faults(), [])
  await offline(receipt, certificate, notarized)
} catch (e) {
  console.error(await page.locator('body').innerText(), me.faults())
  if (shots) await picture(me, 'failure')
  throw e
} finally {
  await browser.close()
}
