// A network of two members from the wizard: its traps, sealed resume, and a member's own notifications.
// owners.mjs has the arguments; one more is the address of the webhook of inbox_test.go.
import assert from 'node:assert/strict'
import { comeBack } from './invite.mjs'
import { browser, file, manage, origin, owner, path, story, synod } from './owners.mjs'
import { choosePassphrase } from './passphrase.mjs'
import { person } from './person.mjs'

const webhook = process.argv.at(-1)
const me = await owner('alice')
const { page, dialog, button } = me
const trap = /One lost key can end this network.*Add a third member/
const received = async pattern => (await fetch(`${webhook}?${new URLSearchParams({ pattern })}`, { signal: AbortSignal.timeout(180000) })).text()

async function operatorsShareNeedsAChoice() {
  synod('member', 'keygen', '--name', 'keyless', '--enc-key=false')
  await button('Enter a certificate').click()
  await dialog.getByLabel('Certificate', { exact: true }).fill(file('keyless_cert.pem'))
  await button('Add member', dialog).click()
  await me.sees('Add a member with an encryption key')
  assert.ok(await button('Create network').isDisabled())
  await page.getByLabel('Give the operator the only share').check()
  assert.ok(await button('Create network').isEnabled())
  await button('Remove keyless').click()
}

async function found() {
  await me.link('Create network').first().click()
  await page.getByText('Waiting for the managed service').waitFor({ state: 'detached' })
  assert.ok(await page.getByRole('radio', { name: /^People/ }).isChecked(), 'the default is that of the command line')
  await me.isBrief('empty wizard')
  await page.getByRole('radio', { name: /^Sealed resume/ }).check()
  await me.sees('The host can bring back an older copy of the disks')
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await operatorsShareNeedsAChoice()
  await page.getByLabel('Your name').fill('alice')
  await choosePassphrase(page)
  await button('Create another key').click()
  await dialog.getByLabel('Member name').fill('bob')
  await choosePassphrase(dialog)
  await dialog.getByLabel('I accept that the key is lost').check()
  await button('Create key', dialog).click()
  await me.sees(trap)
  await me.kept('margins-wizard')
  await button('Create network').click()
  await page.getByText('The key of bob has no copy').waitFor()
}

async function toDos() {
  await me.sees(trap)
  assert.equal(await page.getByText('The key of alice has no copy').count(), 0)
  assert.equal(await page.getByText('There is no backup').count(), 0, 'the wizard has set a schedule')
  // The status of a network without a schedule has neither a backup nor a condition about it.
  await page.route(/\/v1\/networks\/bank$/, async route => {
    const json = await (await route.fetch()).json()
    json.status.lastBackup = undefined
    json.status.conditions = json.status.conditions.filter(c => c.type !== 'BackupRecent')
    await route.fulfill({ json })
  })
  await me.sees('There is no backup to restore')
  await me.kept('margins-overview')
  await page.unrouteAll({ behavior: 'wait' })
}

async function subscribe(receiver) {
  await me.go('Proposals')
  await button('Notify me').click()
  await dialog.getByLabel('E-mail address or webhook URL').fill(receiver)
  await button('Subscribe', dialog).click()
}

async function notifications() {
  await subscribe(webhook) // signed in with the administrator's token, so a key proves itself
  await button('Send a test', dialog).click()
  await me.sees('The test was delivered')
  await me.seen('notify-webhook')
  await button('Remove', dialog).click()
  await me.sees('The subscription has ended')
  await button('Done', dialog).click()

  await comeBack(me)
  await me.openNetwork()
  await subscribe('alice@example.com')
  await dialog.getByLabel('Confirmation code').fill(/code: (\w+)/.exec(await received('Confirmation code'))[1])
  await me.kept('notify-email')
  await button('Confirm', dialog).click()
  await me.sees('Subscribed to votes')
  await button('Done', dialog).click()
}

async function changes() {
  await me.go('Members')
  await me.sees(trap)
  await me.kept('margins-members')
  await button('Invite organisation').click()
  await dialog.getByText('After this change, the network survives 1 lost key').waitFor()
  assert.equal(await dialog.locator('.notice').count(), 0, 'a third member is healthy')
  await dialog.getByLabel('Organisations').fill('Bob')
  await dialog.getByText('Another member is named Bob too').waitFor()
  await me.sees('Name in use: Bob.')
  await me.kept('margins-invite')
  await button('Cancel', dialog).click()

  await button('Propose removal', me.row('bob')).click()
  await dialog.getByText('Lower the recovery threshold to 1 before the removal').waitFor()
  assert.ok(await button('Propose only', dialog).isDisabled())
  await me.seen('margins-remove')
  await dialog.getByLabel('Also change the recovery threshold from 2 to 1').check()
  await me.sign()
  await me.review()
  await me.sees(/After this change, the network survives 0 lost keys for votes \(1 of 1 needed\)/)
  await me.kept('margins-vote')
}

// swappedKeyShows: the server swaps the encryption key of a member with an HSM, and keeps the certificate.
async function swappedKeyShows() {
  for (const name of ['vault', 'host']) synod('member', 'keygen', '--name', name, '--enc-key')
  await page.route(/\/invitations\?/, async route => {
    if (route.request().method() !== 'GET') return route.continue()
    const { value } = await (await route.fetch()).json()
    await route.fulfill({ json: { value: value.map(i => ({ ...i, encryptionKey: file('host_enc_pubk.pem') })) } })
  })
  await me.go('Members')
  await me.context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await button('Replace key', me.row('bob')).click()
  await me.sees('It is in your clipboard.')
  const bob = await person(browser, origin, 'bob')
  await bob.open(await page.evaluate(() => navigator.clipboard.readText()))
  await bob.page.getByText('Use keys in an HSM or a KMS').click()
  for (const [i, name] of ['vault_cert.pem', 'vault_enc_pubk.pem'].entries()) await bob.page.locator('input[type=file]').nth(i).setInputFiles(path(name))
  await bob.kept('invite-hsm')
  await bob.button('Accept with these keys').click()
  const codeAt = at => at.locator('.check-words').first().innerText()
  const heard = await codeAt(bob.page)
  const printed = JSON.parse(synod('member', 'check-code', '--as', 'vault', '-o', 'json'))
  assert.equal(heard, printed.checkWords)
  assert.equal(await bob.page.locator('.check-code').innerText(), printed.checkCode, 'a member who has only digits can compare')
  await bob.kept('invite-hsm-accepted')
  assert.notEqual(await codeAt(me.front(dialog)), heard)
  assert.deepEqual(bob.faults(), [])
  await bob.page.close()
  await page.unrouteAll({ behavior: 'wait' })
  await page.keyboard.press('Escape')
}

// resumes: other founders learn of the choice, and the browser goes on with the same identity, without a signature.
async function resumes() {
  await me.save('Download the file for other founders', 'charter.json')
  assert.equal(JSON.parse(file('charter.json')).after_reboot, 'sealed-resume')
  const signed = me.signed().length
  me.expected.push(/status of 50[234]|status of 40[49] .*\/tunnels/)
  const [{ pid }] = JSON.parse(manage('network', 'nodes', 'bank', '-o', 'json'))
  process.kill(pid, 'SIGKILL')
  await me.go('Incidents')
  await me.row('Resolved').waitFor()
  await me.go('Trust')
  await page.getByText('Created in this browser', { exact: true }).waitFor()
  await me.sees("Whoever has a node's disk can open the private data")
  await me.go('Recovery')
  await me.sees(/After a reboot, .*sealed/)
  assert.equal(me.signed().length, signed)
}

await story(async () => {
  for (const part of [found, toDos, swappedKeyShows, resumes, changes, notifications]) await part()
})
