// A developer's steps in the portal: deploy, call, see an error, fix it, browse a table.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, look as pictures } from './browser.mjs'
import { goTo } from './navigation.mjs'

export const look = process.env.SHOTS ? pictures : check

// build returns the file with the bundle of testdata/shop, after an edit of its source.
export function build(dir, name, edit = text => text) {
  const at = join(dir, name)
  cpSync(join(import.meta.dirname, 'testdata/shop'), at, { recursive: true })
  writeFileSync(join(at, 'src/orders.ts'), edit(readFileSync(join(at, 'src/orders.ts'), 'utf8')))
  execFileSync(join(import.meta.dirname, '../../bin/synod'), ['app', 'build', at, '--out', `${at}.json`], { stdio: 'pipe' })
  return `${at}.json`
}

// hands are the moves of a developer on the pages of a network.
export function hands({ page }) {
  const named = role => (name, at = page) => at.getByRole(role, { name, exact: true })
  const [button, link, table, navigation] = ['button', 'link', 'table', 'navigation'].map(named)
  const dialog = page.getByRole('dialog')
  const result = page.getByRole('region', { name: 'Result' })
  const go = name => goTo(page, name)
  const sign = async () => {
    await dialog.getByText('Details for auditors', { exact: true }).first().waitFor() // until then, the button that also votes has another name
    await button(/^(Sign and send|Propose only)$/, dialog).click()
    await page.waitForURL(/\/proposals\/[0-9a-f]{64}/)
  }
  return {
    button, link, table, dialog, result, go, sign,
    async propose(file) {
      await go('Application')
      await page.getByLabel('Bundle', { exact: true }).setInputFiles(file)
      await button('Propose this version').click()
      await sign()
    },
    // call fills the form of an endpoint, and returns the text of the result.
    async call(endpoint, fields, status) {
      await link(endpoint, navigation('Endpoints')).click()
      await page.getByRole('heading', { name: endpoint }).waitFor()
      for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(value)
      await Promise.all([page.waitForRequest(r => r.method() === 'DELETE'), button(/^Send (signed )?request$/).click()])
      await result.getByText(status).waitFor()
      return result.innerText()
    },
  }
}

// develop follows an active member whose key is in the browser. accept has a majority vote for
// the open proposal. dir is for files.
export async function develop(dev, { origin, network, dir, accept }) {
  const { page } = dev
  const { button, link, table, dialog, result, go, propose, call } = hands(dev)
  await page.goto(`${origin}/portal/networks/${network}`)
  await propose(build(dir, 'faulty'))
  await accept()

  await go('Console')
  await call('PUT /orders/{id}', { id: 'order-17' }, '500 Failed')
  await link('See why it failed').click()
  await link('TypeError at src/orders.ts:13', table('Exceptions')).click()
  await dialog.getByText('The message is hidden').waitFor()
  assert.doesNotMatch(await page.locator('body').innerText(), /order-17|percent/)
  await look(dev, 'exception')
  await button('Close', dialog).click()

  await propose(build(dir, 'fixed', text => text.replace('discount!.percent', 'discount?.percent ?? 0')))
  await accept()
  await go('Console')
  assert.match(await call('PUT /orders/{id}', { id: 'order-17' }, '200 OK'), /"total": 200/)
  await result.getByText('Verified', { exact: true }).waitFor()
  await look(dev, 'console')

  await link('Public tables').click()
  await table('Rows').getByRole('row', { name: /order-17.*"total":200/ }).waitFor()
  await look(dev, 'tables')
}
