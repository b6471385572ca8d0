// What the tests of the examples share: the sandbox that harness_test.go has started, its
// members, and visitors with keys.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { open } from '../portal/browser.mjs'

export { check, launch, look, picture } from '../portal/browser.mjs'

export const service = JSON.parse(process.env.TEST_SERVICE)

export const synod = (...args) => execFileSync('synod', args, { cwd: service.dir, encoding: 'utf8' })

// govern runs a command as all members.
export const govern = (...args) => synod(...args, ...service.members.flatMap(member => ['--as', member]))

export function propose(name, args) {
  const file = join(service.dir, 'proposal.json')
  writeFileSync(file, JSON.stringify({ actions: [{ name, args }] }))
  return govern('proposal', 'create', file, '--vote')
}

// visit opens the application's page in a browser of its own.
export async function visit(browser, url = `${service.url}/app/`) {
  const s = await open(browser, url)
  await s.page.goto(url)
  return s
}

// addKey lets act use the panel's forms. It returns the element with the ID of the new key.
async function addKey({ page }, act) {
  await page.getByLabel('Name for a new key').waitFor({ state: 'attached' })
  const shown = page.locator('[data-certificate]')
  const before = (await shown.count()) ? await shown.textContent() : ''
  if (!(await page.getByLabel('Name for a new key').isVisible())) await page.getByText('Add another key').click()
  await act()
  await (before ? shown.filter({ hasNotText: before }) : shown).waitFor()
  return shown
}

// enrol creates a key in the page, and has the members add it as a user. It returns the user's ID.
export async function enrol(s, name, data) {
  const { page } = s
  // Pages ask the service as soon as there is a key, before the members know it.
  s.expected.push(/status of 401/)
  const id = await (await addKey(s, async () => {
    await page.getByLabel('Name for a new key').fill(name)
    await page.getByRole('button', { name: 'Create key' }).click()
  })).textContent()
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Download certificate' }).click()])
  const file = join(service.dir, download.suggestedFilename())
  await download.saveAs(file)
  govern('user', 'add', file, ...(data ? ['--data', JSON.stringify(data)] : []))
  await page.reload()
  await page.locator('[data-certificate]').waitFor()
  return id
}

// useKey imports the files of a user that synod has made. It returns the user's ID.
export async function useKey(s, user) {
  return (await addKey(s, async () => {
    await s.page.getByLabel('Or your certificate and key files').setInputFiles([`${user}_cert.pem`, `${user}_privk.pem`])
    await s.page.getByRole('button', { name: 'Import key' }).click()
  })).textContent()
}
