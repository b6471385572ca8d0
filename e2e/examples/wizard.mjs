// A founder chooses an example in the portal's wizard, and the network runs it.
//
// usage: node wizard.mjs SIGN-IN-ADDRESS SERVER-DATA SYNOD
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { check, launch, look, open } from '../portal/browser.mjs'

const [address, data, synod] = process.argv.slice(2)
const browser = await launch()
try {
  const s = await open(browser, address)
  const { page } = s
  const button = name => page.getByRole('button', { name, exact: true })
  await page.goto(address)
  await page.getByRole('heading', { name: 'No networks' }).waitFor()
  await page.keyboard.press('c')
  await page.getByLabel('Name', { exact: true }).fill('approvals')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await page.getByLabel('Your name').fill('alice')
  await page.getByText('No file: I accept').click()
  await page.getByText('More options').click()
  await page.getByRole('radio', { name: /^Four eyes/ }).check()

  await page.getByRole('radio', { name: /^Your own/ }).check()
  await page.getByText('With your own constitution, choose “None yet” as the application').waitFor()
  assert.ok(await button('Create network').isDisabled())
  await page.getByRole('radio', { name: /^Default/ }).check()
  await (process.env.SHOTS ? look : check)(s, 'wizard-example')

  await button('Create network').click()
  await page.getByRole('link', { name: 'Open approvals', exact: true }).click({ timeout: 180000 })
  const sections = page.getByRole('navigation', { name: 'Sections' })
  await sections.getByRole('link', { name: 'Members' }).click()
  await button('Activate alice').click()
  await button('Get the state digest').click()
  await button('Sign and send').click()
  await page.getByText('alice is active.').waitFor()

  const { appUri } = JSON.parse(execFileSync(synod, ['network', 'show', 'approvals', '--data', data, '-o', 'json'])).properties
  const user = await open(browser, appUri)
  const end = Date.now() + 120000
  while (!(await user.context.request.get(`${appUri}/app/`)).ok()) {
    assert.ok(Date.now() < end, 'the network opens')
    await page.waitForTimeout(100)
  }
  await user.page.goto(`${appUri}/app/`)
  await user.page.getByLabel('Name for a new key').waitFor()
  assert.match(await user.page.title(), /four eyes/i)
  await check(user, 'the example in a new network')
} finally {
  await browser.close()
}
