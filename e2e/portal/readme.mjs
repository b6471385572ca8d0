// The picture of the README: the overview of the service that stage.mjs keeps.
//
// usage: node readme.mjs STAGE-DIR FILE
import { launch } from './browser.mjs'
import { signIn } from './visit.mjs'

const [dir, path] = process.argv.slice(2)
const browser = await launch()
const { origin, visit } = await signIn(browser, dir)
const { page } = await visit()
await page.goto(`${origin}/portal/networks/bank`)
await page.getByRole('link', { name: 'Compare', exact: true }).click()
await page.getByRole('button', { name: 'Confirm fingerprint' }).click()
await page.getByText('Confirmed', { exact: true }).waitFor()
await page.goto(`${origin}/portal/networks/bank`)
await page.getByRole('button', { name: 'Download trust.json', disabled: false }).waitFor()
await page.getByText('Code for a client').click()
await page.mouse.move(0, 0)
for (const text of ['curl --cacert', 'Review and vote', 'more in the last hour']) await page.getByText(text).first().waitFor()
await page.screenshot({ path })
await browser.close()
