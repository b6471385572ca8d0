// Steps of outage.mjs: every page of a network can be found, and what few people need is folded away.
import assert from 'node:assert/strict'
import { kept } from './browser.mjs'
import { keyboard } from './keyboard.mjs'
import { goTo, tabOf } from './navigation.mjs'

// The pages of a network, with their addresses.
const pages = {
  Application: 'app', Console: 'console', Requests: 'requests', Metrics: 'metrics', Logs: 'logs', Nodes: 'nodes', Incidents: 'incidents',
  Proposals: 'proposals', Members: 'members', 'Users and tokens': 'access', Ledger: 'ledger', Tables: 'tables', Backups: 'backups',
  Recovery: 'recovery', Settings: 'settings', Upgrades: 'upgrades',
}

const heading = (page, name) => page.getByRole('heading', { level: 1, name, exact: true })

export async function findEveryPage({ page }, network) {
  const sections = page.getByRole('navigation', { name: 'Sections' }).locator('> ul > li')
  assert.equal(await sections.count(), 9)
  for (const [name, at] of Object.entries(pages)) {
    await goTo(page, name)
    await heading(page, name).waitFor()
    assert.equal(page.url().split('?')[0], `${network}/${at}`)
  }

  await page.keyboard.press('Control+k')
  await page.getByRole('option').first().waitFor()
  const offered = await page.getByRole('option').locator('span:first-child').allInnerTexts()
  assert.deepEqual(Object.keys(pages).filter(name => !offered.includes(name)), [])
  await page.getByRole('dialog').getByRole('combobox').fill('recovery')
  await page.keyboard.press('Enter')
  await heading(page, 'Recovery').waitFor()

  await page.goto(`${network}/logs?tag=app`)
  await page.getByText(/^4 lines$/).waitFor()
  assert.equal(await tabOf(page, 'Logs').getAttribute('aria-current'), 'page')
  await keyboard(page).enter(tabOf(page, 'Nodes'))
  await heading(page, 'Nodes').waitFor()
}

export async function unfoldIDs(s, nodeId) {
  const id = s.page.getByTitle(nodeId)
  const show = s.page.getByRole('button', { name: 'Show IDs' })
  await goTo(s.page, 'Nodes')
  await show.waitFor()
  assert.equal(await id.count(), 0)
  await kept(s, 'folded-nodes')
  await show.click()
  await id.waitFor()
}

// hardware: a virtual network has no form for it, but shows such a proposal of somebody else.
export async function hardware(s, propose) {
  const main = s.page.getByRole('main')
  const measurement = 'ab'.repeat(48)
  propose('add_tdx_measurement', { measurement })
  await goTo(s.page, 'Proposals')
  await main.getByRole('link', { name: /TDX/ }).click()
  await main.getByText('Details', { exact: true }).click() // the proposal has passed, so its arguments are folded
  await main.getByText(measurement).filter({ visible: true }).first().waitFor()
  await goTo(s.page, 'Proposals')
  await main.getByRole('link', { name: 'New proposal' }).click()
  await main.getByRole('button', { name: /^Add a member/ }).waitFor()
  assert.doesNotMatch(await main.innerText(), /TDX|SEV-SNP|Azure/)
  await kept(s, 'virtual-forms')
}

// housekeeping follows a backup, which is in three lists.
export async function housekeeping(s, network) {
  const { page } = s
  const show = page.getByRole('checkbox', { name: /^Show housekeeping/ })
  const row = text => page.getByRole('row').filter({ hasText: text })
  for (const [at, folded, shown] of [
    ['../../activity', 'Back up', 'Create or change network'],
    ['settings', 'Backup', 'Creation'],
    ['proposals', /snapshot|chunk|ledger file/, 'TDX'],
  ]) {
    await page.goto(`${network}/${at}`)
    await row(shown).first().waitFor()
    await show.waitFor()
    await row(folded).first().waitFor({ state: 'detached' }) // a proposal folds once the server has read it in the ledger
    await kept(s, `folded-${at.split('/').pop()}`)
    await show.click()
    await row(folded).first().waitFor()
  }
}
