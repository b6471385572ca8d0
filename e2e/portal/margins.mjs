// A network of two members: the warnings, the to-dos, the first backup, and a member's own notifications.
//
// usage: node margins.mjs SIGN-IN-ADDRESS WEBHOOK; WEBHOOK is the address of inbox_test.go
import assert from 'node:assert/strict'
import { launch } from './browser.mjs'
import { comeBack } from './invite.mjs'
import { choosePassphrase } from './passphrase.mjs'
import { person } from './person.mjs'

const [address, webhook] = process.argv.slice(2)
const browser = await launch()
const me = await person(browser, new URL(address).origin, 'alice')
const { page, dialog, button } = me
const trap = /One lost key can end this network.*Add a third member/
const received = async pattern => (await fetch(`${webhook}?${new URLSearchParams({ pattern })}`, { signal: AbortSignal.timeout(180000) })).text()

async function found() {
  await page.goto(address)
  await me.link('Create network').click()
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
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
  await page.getByText(/No recent backup|There is no backup/).waitFor({ state: 'detached' })
  await page.getByRole('link', { name: 'never', exact: true }).waitFor({ state: 'detached' }) // the last backup
  // The status of a network without a schedule has neither a backup nor a condition about it.
  await page.route(/\/v1\/networks\/bank$/, async route => {
    const json = await (await route.fetch()).json()
    json.status.lastBackup = undefined
    json.status.conditions = json.status.conditions.filter(c => c.type !== 'BackupRecent')
    await route.fulfill({ json })
  })
  await page.reload()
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
  await dialog.getByText('After this change, it survives 1 lost key').waitFor()
  assert.equal(await dialog.locator('.notice').count(), 0, 'a third member is healthy')
  await dialog.getByLabel('Organisations').fill('Bob')
  await dialog.getByText('Another member is named Bob too').waitFor()
  await me.kept('margins-invite')
  await button('Cancel', dialog).click()

  await button('Propose removal', me.row('bob')).click()
  await dialog.getByText('Lower the recovery threshold to 1 before the removal').waitFor()
  assert.ok(await button('Propose only', dialog).isDisabled())
  await me.seen('margins-remove')
  await dialog.getByLabel('Also change the recovery threshold from 2 to 1').check()
  await me.sign()
  await me.review()
  await me.sees(/After this change, it survives 0 lost keys for votes \(1 of 1 needed\)/)
  await me.kept('margins-vote')
}

try {
  await found()
  await toDos()
  await changes()
  await notifications()
  assert.deepEqual(me.faults(), [])
} catch (e) {
  console.error(page.url(), me.faults(), await page.locator('main, [role=dialog]').allInnerTexts())
  throw e
} finally {
  await browser.close()
}
