// The test of apps.mjs, and then each kind of caller, the past of a table, messages of exceptions, and
// versions.
//
// usage: node developer.mjs SIGN-IN-ADDRESS DIR
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createSign, generateKeyPairSync } from 'node:crypto'
import { join } from 'node:path'
import { build, develop, hands, look } from './apps.mjs'
import { kept, launch, open, picture, shots } from './browser.mjs'
import { describedActions } from './described.mjs'

const [address, dir] = process.argv.slice(2)
const { origin } = new URL(address)
const at = `${origin}/portal/networks/new` // a name that no page of the portal may take
const browser = await launch()
const dev = await open(browser, origin)
const { page } = dev
const { button, link, table, dialog, result, go, sign, propose, call } = hands(dev)
const callAs = label => page.getByLabel('Call as').selectOption({ label })

async function decide(verb, state) {
  await button(verb).click()
  await button('Sign and send', dialog).click()
  await dialog.waitFor({ state: 'detached' })
  await page.getByText(state, { exact: true }).first().waitFor()
}
const accept = () => decide('Accept', 'Accepted')

// pass proposes what some forms say, and accepts it. Each form is its title and a function that fills it.
async function pass(preview, ...forms) {
  await page.goto(`${at}/proposals/new`)
  for (const [i, [title, fill]] of forms.entries()) {
    if (i) await button('Add an action').click()
    await page.getByRole('button', { name: title }).click()
    await fill(page.getByRole('group', { name: title }))
  }
  await page.getByText(preview).first().waitFor()
  if (forms.length > 1) await look(dev, 'new-proposal')
  await button('Propose').click()
  await sign()
  await accept()
}

const messages = allowed => ['Set limits and error details', async form => {
  const box = form.getByLabel('Log the messages of exceptions')
  assert.equal(await box.isChecked(), !allowed, 'the form begins with the present value')
  await box.setChecked(allowed)
}]

// tooMany sees in the preview that the constitution would refuse a draft.
async function tooMany() {
  await page.goto(`${at}/proposals/new?action=set_recovery_threshold`)
  await page.getByLabel('Shares needed').fill('9')
  await page.getByText('This proposal would probably fail').waitFor()
}

async function found() {
  await page.goto(address)
  await page.getByRole('heading', { name: 'Networks', exact: true }).waitFor()
  await page.goto(`${origin}/portal/new-network`)
  await page.getByLabel('Name', { exact: true }).fill('new')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await page.getByLabel('Your name').fill('alice')
  for (const label of ['Passphrase of your key file', 'Repeat the passphrase']) await page.getByLabel(label).fill('correct horse')
  await page.getByText('More options').click()
  await page.getByLabel('Zones').pressSequentially('east, west')
  const [created] = await Promise.all([page.waitForRequest(r => r.method() === 'PUT' && /managedCCFs/i.test(r.url())), button('Create network').click()])
  assert.deepEqual(created.postDataJSON().properties.zones, ['east', 'west'])
  await page.getByText('alice is active.').waitFor()
  await link('Invite members').waitFor()
  assert.equal(await link('Propose a bundle').count(), 0, 'the application runs')
}

async function past() {
  await go('Console')
  await call('PUT /orders/{id}', { id: 'order-17', Body: '{"price":150}' }, '200 OK')
  await call('DELETE /orders/{id}', { id: 'order-17' }, '204 No content')
  await go('Tables')
  await page.getByText('The table has no rows').waitFor()
  await button('Earlier change').click()
  await link('order-17').click()
  assert.match(await table('Writes').innerText(), /"total":150.*"total":200/s)
  await look(dev, 'row')
  await button('Close', dialog).click()
}

async function callers() {
  const issuer = 'https://issuer.example'
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const signed = [{ alg: 'RS256', kid: 'k' }, { iss: issuer, aud: 'notes', nbf: 1, exp: 4e9 }].map(v => Buffer.from(JSON.stringify(v)).toString('base64url')).join('.')
  const token = `${signed}.${createSign('sha256').update(signed).sign(privateKey, 'base64url')}`
  const jwks = { keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'k', issuer }] }
  await pass(`the signing keys of token issuer ${issuer} are replaced`, ['Add a token issuer', async form => {
    await form.getByLabel('Issuer', { exact: true }).fill(issuer)
    await form.getByLabel('Accepted audiences').fill('notes')
    await form.getByText('From a file').click()
    const buffer = Buffer.from(`\uFEFF${JSON.stringify(jwks, null, 2).replaceAll('\n', '\r\n')}`, 'utf16le') // as PowerShell saves it
    await form.getByLabel('Key set file').setInputFiles({ name: 'jwks.json', mimeType: 'application/json', buffer })
  }], messages(true))

  // A key from files that members have not added, then a new one that they add.
  await go('Console')
  execFileSync(join(import.meta.dirname, '../../bin/synod'), ['member', 'keygen', '--name', 'outsider', '--dir', dir], { stdio: 'pipe' })
  await button('Add a user’s key').click()
  await dialog.getByText('From files').click()
  await dialog.getByLabel('Name').fill('outsider')
  await dialog.getByLabel('Certificate and private key').setInputFiles(['cert', 'privk'].map(f => join(dir, `outsider_${f}.pem`)))
  await button('Import key').click()
  await page.getByText('Members have not added outsider').waitFor()
  await call('GET /who', {}, '401 Unauthorized')
  await look(dev, 'console-refused')
  await button('Add a user’s key').click()
  await button('Create key').click()
  await page.getByText('Members have not added developer').waitFor()
  await button('Propose this user').click()
  await sign()
  await accept()

  await go('Console')
  assert.match(await call('GET /who', {}, '200 OK'), /user_cert/)
  assert.match(await call('POST /who', { Body: 'a private word' }, '200 OK'), /user_cose_sign1.*a private word/s)
  await callAs('No certificate')
  assert.match(await call('GET /who', { Token: token }, '200 OK'), /"jwt"/)
  await call('POST /pay/{card}', { card: '4111-1111' }, '500 Failed')

  const carried = dev.requests.filter(r => r.method() === 'POST' && r.url().includes('/tunnels/')).map(r => atob(r.postDataJSON().data))
  assert.ok(carried.length > 10)
  const seen = [...carried, ...dev.requests.map(r => r.url() + r.postData())].join()
  for (const secret of ['a private word', '4111-1111', token]) assert.ok(!seen.includes(secret), `the server got ${secret}`)
}

async function exceptions() {
  const shown = async () => {
    await go('Requests')
    assert.doesNotMatch(await table('Requests').innerText(), /\/api|\/tx|\/commit|4111/)
    await link('Declined at src/orders.ts:31').click()
    const text = await dialog.innerText()
    await button('Close', dialog).click()
    return text
  }
  assert.match(await shown(), /card 4111-1111/)
  await look(dev, 'requests')
  await pass('Before: yes', messages(false))
  assert.doesNotMatch(await shown(), /4111-1111/)
}

async function versions() {
  await propose(build(dir, 'unwanted', text => text.replace('100 - percent', '0')))
  await decide('Withdraw', 'Withdrawn')
  await propose(join(dir, 'unwanted.json'))
  await decide('Reject', 'Rejected')
  await go('Application')
  await table('Versions').getByRole('row', { name: /Version 3.*In force/ }).waitFor()
  assert.deepEqual(await button(/^Roll back/).allInnerTexts(), ['Roll back to version 2', 'Roll back to version 1'])
  await page.getByLabel('Bundle', { exact: true }).setInputFiles({ name: 'null.json', mimeType: 'application/json', buffer: Buffer.from('null') })
  await page.getByText('Cannot read null.json. The file is not a bundle').waitFor()
  await kept(dev, 'no-bundle')
  await button('Roll back to version 1').click() // the sample, which no proposal contains
  await sign()
  await go('Overview')
  await page.getByText('Roll the application back to version 1').waitFor()
  await link('Review and vote').click()
  await page.getByRole('heading', { level: 1, name: 'Roll the application back to version 1' }).waitFor()
  await page.getByText('This is version 1 again').waitFor()
  assert.equal(await page.getByText('Source not verified').count(), 0)
  await kept(dev, 'rollback')
  await accept()
  await go('Application')
  await table('Versions').getByRole('row', { name: /Version 1.*Same as version 4/ }).waitFor()
  await look(dev, 'versions')
  await link('/account/{account}').first().click()
  await call('PUT /account/{account}', { account: 'savings' }, /^20\d /)
  await result.getByText('Verified', { exact: true }).waitFor()
}

try {
  await found()
  await develop(dev, { origin, network: 'new', dir, accept })
  for (const part of [past, tooMany, callers, exceptions, versions]) await part()
  await describedActions(dev, at)
  assert.deepEqual(dev.faults(), [])
} catch (e) {
  console.error(await page.locator('body').innerText(), dev.faults())
  if (shots) await picture(dev, 'failure')
  throw e
} finally {
  await browser.close()
}
