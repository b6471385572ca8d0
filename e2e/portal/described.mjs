// A constitution gets actions of the examples, and its only member uses them through their forms.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { hands, look } from './apps.mjs'
import { kept } from './browser.mjs'

const example = file => readFileSync(join(import.meta.dirname, '../../examples', file), 'utf8')

const more = `
/* @action remove_js_app {"title": "Say hello"} */
/* @action pay
{"title": "<b>Pay</b>", "required": ["to", "speed"], "properties": {
  "to": {"title": "Greeting", "type": "string", "pattern": "^(a+)+$", "default": "${'a'.repeat(40)}!"},
  "speed": {"enum": ["slow", "fast"]},
  "fee": {"required": ["shared"], "properties": {"shared": {"type": "boolean"}}},
  "__proto__": {"$ref": "#", "default": 7}}}
*/
actions.set("pay", { check() {}, run() {} });`

// describedActions works on the network whose pages are below the address at.
export async function describedActions(dev, at) {
  const { page } = dev
  const { button, dialog, go } = hands(dev)
  const group = name => page.getByRole('group', { name, exact: true })
  const sees = (text, within = page) => within.getByText(text).first().waitFor()
  async function pass(inDialog) {
    await button('Propose').click()
    await inDialog?.()
    await button('Propose and accept', dialog).click()
    await page.waitForURL(/\/proposals\/[0-9a-f]{64}/)
    await sees(/^Accepted$/)
  }

  await page.goto(`${at}/proposals/new?action=set_constitution`)
  const present = await page.getByLabel('Constitution', { exact: true }).inputValue()
  const parts = [present, example('shared-risk/constitution/rounds.js'), example('bridge/constitution/bridge.js'), more]
  const file = (name, text) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) })
  await page.getByLabel('Files of the constitution').setInputFiles(file('all.js', parts.join('\n')))
  await sees(/Constitution: \d{3} lines added/)
  await pass()

  await page.goto(`${at}/proposals/new`)
  await sees('Actions of this constitution')
  assert.equal(await page.getByText('Say hello').count(), 0, 'a built-in action keeps its title')
  await kept(dev, 'described-catalogue')
  await button(/^Open a round \(open_round\)/).click()
  await page.getByLabel('Round', { exact: true }).fill('Q1')
  await page.getByLabel('Minimum banks').fill('1')
  await sees('Use 2 to 500.')
  await page.getByLabel('Minimum banks').fill('3')
  for (let i = 0; i < 2; i++) await button('Remove Columns 1').click()
  await button('Add to Columns').click()
  await page.keyboard.type('size')
  await group('Columns 2').getByLabel('Values').fill('small\nlarge')
  await sees('Values before and after')
  await look(dev, 'described-form')
  const title = 'Open a round: Q1 (open_round)'
  await pass(async () => {
    for (const text of [title, 'minimum_banks', '["A","B","C"]', '["small","large"]']) await sees(text, dialog)
    await dialog.getByRole('img', { name: /reported.*constitution’s description/i }).first().waitFor()
    await kept(dev, 'described-sign')
  })
  await page.getByRole('heading', { name: title }).waitFor()
  await kept(dev, 'described-proposal')
  await go('Proposals')
  await page.getByRole('link', { name: title }).waitFor()
  await kept(dev, 'described-list')

  // The preview knows the constitution's own tables.
  await page.goto(`${at}/proposals/new?action=close_round&action=set_bridge_peer&action=pay`)
  await page.getByLabel('Round', { exact: true }).fill('Q2')
  await page.getByLabel('Name', { exact: true }).fill('south')
  await page.getByLabel('Service certificate, from a file').setInputFiles(file('south.pem', rootCertificates[0]))
  await group('<b>Pay</b> (pay)').getByLabel('speed').selectOption({ label: 'fast' })
  await page.getByLabel('Include fee').check()
  await page.getByLabel('shared', { exact: true }).check()
  await sees('there is no round Q2')
  await page.getByLabel('Round', { exact: true }).fill('Q1')
  await sees('closed', page.locator('ins'))
  await kept(dev, 'described-kinds')

  // An argument that the description does not have is shown all the same.
  await button('Edit as JSON').click()
  const json = page.getByLabel('JSON', { exact: true })
  const pay = JSON.parse(await json.inputValue()).actions[2]
  assert.match(JSON.stringify(pay.args), /^\{"to":"a+!","speed":"fast","fee":\{"shared":true\},"__proto__":7\}$/)
  await json.fill('{"name": "pay", "args": {"to": "Eve", "amount": 1000000}}')
  await button('Propose').click()
  for (const text of ['<b>Pay</b>: Eve (pay)', /^to“Greeting”$/, /^amount$/, /^1000000$/]) await sees(text, dialog)
  await button('Cancel', dialog).click()
}
