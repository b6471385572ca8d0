// Copies snippets from the portal's panel Connect, and prints them by kind of node and language.
//
// usage: node snippets.mjs SIGN-IN-ADDRESS NETWORK DIR; DIR has policy.json and other.json, and gets the downloads
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { check, kept, launch, open } from '../portal/browser.mjs'

const [address, network, dir] = process.argv.slice(2)
const browser = await launch()
try {
  const s = await open(browser, address)
  const { page } = s
  async function copy(endpoint) {
    await page.getByLabel('Endpoint', { exact: true }).selectOption({ label: endpoint })
    const all = {}
    for (const language of ['curl', 'Python', 'TypeScript', 'Go']) {
      await page.getByRole('radiogroup', { name: 'Language' }).getByText(language, { exact: true }).click()
      all[language.toLowerCase()] = await page.getByLabel('The snippet', { exact: true }).textContent()
    }
    return all
  }
  async function save(name, act) {
    const [file] = await Promise.all([page.waitForEvent('download'), act()])
    await file.saveAs(join(dir, name))
  }
  await page.goto(address)
  await page.getByRole('main').getByRole('link', { name: network, exact: true }).first().click()
  await page.getByText('This network has virtual nodes').waitFor()
  await page.getByText('Code for a client').click()
  for (const name of ['service_cert.pem', 'trust.json']) await save(name, () => page.getByRole('button', { name: `Download ${name}` }).click())
  const virtual = await copy('PUT /notes/{id}')
  await check(s, 'connect')

  await page.route('**/gov/service/nodes?*', route => route.fulfill({ json: { value: [{ status: 'Trusted', quoteInfo: { format: 'AMD_SEV_SNP_v1' } }] } }))
  await page.reload()
  await page.getByText('Code for a client').click()
  const confidential = await copy('GET /who')
  for (const name of ['policy.json', 'other.json']) await save(`trust-${name}`, () => page.getByLabel('Choose policy.json').setInputFiles(join(dir, name)))
  await page.getByLabel('The snippet', { exact: true }).evaluate(code => {
    const panel = code.closest('section') // a picture would end above it
    for (const other of panel.parentElement.children) if (other !== panel) other.style.display = 'none'
  })
  await kept(s, 'connect')
  assert.deepEqual(s.faults(), [])
  console.log(JSON.stringify({ virtual, confidential }))
} finally {
  await browser.close()
}
