// A founder chooses each example in the portal's wizard, and the checklist leads to a result.
//
// usage: node wizard.mjs SIGN-IN-ADDRESS BIN DIR; BIN has the binaries, DIR is empty
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hands } from '../portal/apps.mjs'
import { launch } from '../portal/browser.mjs'
import { choosePassphrase } from '../portal/passphrase.mjs'
import { person } from '../portal/person.mjs'
import { reviewExample } from '../portal/source.mjs'

const [address, bin, dir] = process.argv.slice(2)
const { origin } = new URL(address)
const browser = await launch()
const alice = await person(browser, origin, 'alice')
const { page, button, link, dialog } = alice
const heading = name => page.getByRole('heading', { name, exact: true })
const table = name => page.getByRole('table', { name }).or(page.getByRole('grid', { name }))
const checklist = page.getByRole('list', { name: 'First steps' })
const run = (binary, ...args) => execFileSync(join(bin, binary), args, { cwd: dir, encoding: 'utf8', stdio: 'pipe' })

async function fillWizard(name, example) {
  await page.goto(`${origin}/portal/new-network`)
  await page.getByRole('radio', { name: example }).check()
  await page.getByLabel('Name', { exact: true }).fill(name)
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await page.getByLabel('Your name').fill('alice')
  await choosePassphrase(page)
}

async function create() {
  await button('Create network').click()
  await button('Add sample data').waitFor()
}

// pass proposes and accepts. screen names the limit of words for the dialog.
async function pass(what, screen) {
  await button(what).click()
  if (screen) {
    await dialog.getByText('with new keys').waitFor()
    await alice.isBrief(screen)
  }
  await button('Propose and accept', dialog).click()
  await dialog.waitFor({ state: 'detached' })
}

async function save(name) {
  const [file] = await Promise.all([page.waitForEvent('download'), button(`Download ${name}`).click()])
  await file.saveAs(join(dir, name))
  return readFileSync(join(dir, name), 'latin1')
}

// openApplication returns the application's origin, once its page has a text.
async function openApplication(text, within = checklist) {
  const [tab] = await Promise.all([alice.context.waitForEvent('page'), link('Open the application', within).click()])
  await tab.getByText(text).first().waitFor()
  const at = new URL(tab.url()).origin
  await tab.close()
  return at
}

const read = async url => (await alice.context.request.get(url)).json()
const users = async at => (await read(`${at}/gov/service/users?api-version=2024-07-01`)).value

// admitConsoleKey creates a user's key in the console, and proposes that user with this data.
async function admitConsoleKey(user_data) {
  await alice.go('Console')
  await button('Add a user’s key').click()
  await button('Create key', dialog).click()
  const [file] = await Promise.all([page.waitForEvent('download'), button('Download certificate').click()])
  const action = { name: 'set_user', args: { cert: readFileSync(await file.path(), 'utf8'), user_data } }
  await page.goto(new URL('proposals/new?action=json', page.url()).href)
  await page.getByRole('main').getByRole('textbox').fill(JSON.stringify(action))
  await alice.sees('developer, valid until') // the end of the preview, which moves the button
  await pass('Propose')
  await page.waitForURL(/\/proposals\/[0-9a-f]{64}/)
}

// consoleWorks sends the requests as the console offers them.
async function consoleWorks(...endpoints) {
  await alice.go('Console')
  for (const endpoint of endpoints) await hands(alice).call(endpoint, {}, '200 OK')
}

// takePart makes the founder a real bank, which submits a file.
async function takePart() {
  const step = checklist.getByRole('listitem').filter({ hasText: 'Take part yourself' })
  const before = alice.steps
  const [tab] = await Promise.all([alice.context.waitForEvent('page'), link('Open the application', checklist).click()])
  await tab.getByLabel('Name for a new key').fill('alice')
  await button('Create key', tab).click()
  const [file] = await Promise.all([tab.waitForEvent('download'), button('Download certificate', tab).click()])
  assert.equal(await step.count(), 1)
  await button('admit it as a bank').click()
  await page.getByRole('group', { name: 'Add a user' }).locator('input[type=file]').setInputFiles(await file.path())
  await alice.sees('alice, valid until') // the end of the preview, which moves the button
  await alice.kept('take-part')
  await pass('Propose')
  assert.ok(alice.steps - before <= 8, `${alice.steps - before} steps to take part, want at most 8`)
  await alice.go('Overview')
  await checklist.waitFor()
  await step.waitFor({ state: 'detached' })
  await tab.reload()
  await tab.getByText('0 of 4 spent').waitFor()
  await tab.getByLabel('File', { exact: true }).setInputFiles(join(import.meta.dirname, '../../examples/shared-risk/samples/exposures.csv'))
  await button('Submit file', tab).click()
  await tab.getByText('Stored 6 rows').waitFor()
  await tab.close()
}

async function sharedRisk() {
  await fillWizard('risk', /^Shared risk/)
  await alice.kept('wizard-examples')
  const before = alice.steps
  await create()
  await alice.seen('checklist')
  await pass('Add sample data', 'sample of shared-risk')
  await pass('Close the round')
  const sums = await table('Sum by sector').innerText()
  const steps = alice.steps - before
  console.log(`${steps} steps from Create to the first aggregate`)
  assert.ok(steps > 0 && steps <= 12, `${steps} steps, want 1 to 12`)
  const [, answer, truth] = /Real estate\s+([\d.]+) million EUR\s+([\d.]+)/.exec(sums)
  assert.ok(truth > 100 && Math.abs(answer - truth) < 40, sums) // 20 times the scale of the noise
  assert.match(sums, /Shipping\s+withheld/)
  await alice.seen('sample-sums')
  const at = await openApplication('Name for a new key')
  assert.equal((await users(at)).length, 10)
  const sent = alice.requests.map(r => r.postData() + (r.url().includes('/tunnels/') && atob(r.postDataJSON()?.data ?? '')))
  assert.doesNotMatch(sent.join(), /PRIVATE KEY|Sample company/)
  await takePart()
  assert.equal(await page.getByText('is not in the charter').count(), 0)

  await button('Dismiss').click()
  await heading('First steps').waitFor({ state: 'detached' })
  await page.reload()
  assert.equal(await table('Sum by sector').innerText(), sums)
  assert.equal(await heading('First steps').count(), 0)
  assert.equal(await openApplication('You act for', page), at)
  await pass('Remove sample data')
  await heading('Sample data').waitFor({ state: 'detached' })
  assert.equal((await users(at)).length, 1) // the real bank stays
  await admitConsoleKey({ name: 'Console bank', role: 'bank' })
  await consoleWorks('GET /', 'POST /overview')
  await alice.kept('console-shared-risk')
  await reviewExample(alice, { dir })
}

// fourEyes has a second member, who votes on the command line.
async function fourEyes() {
  await fillWizard('approvals', /^Four eyes/)
  await page.getByText('More options').click()
  await page.getByRole('radio', { name: /^Your own/ }).check()
  await page.getByText('With your own constitution, choose “None yet” as the application').waitFor()
  assert.ok(await button('Create network').isDisabled())
  await page.getByRole('radio', { name: /^Managed/ }).check()
  await create()
  const overview = page.url()
  const at = await openApplication('Name for a new key')
  await page.getByText('Code for a client').click()
  await save('service_cert.pem')
  const bob = (...args) => run('synod', ...args, '--as', 'bob', '--url', at, '--service-cert', 'service_cert.pem')
  const waiting = link('See the votes').and(page.locator('.button')) // the to-do list has such a link too
  const bobAccepts = async () => bob('proposal', 'vote', (await waiting.getAttribute('href')).split('/').pop())
  run('synod', 'member', 'keygen', '--name', 'bob', '--enc-key=false')
  await page.goto(`${overview}/proposals/new?action=set_member`)
  await page.getByRole('group', { name: 'Add a member' }).locator('input[type=file]').first().setInputFiles(join(dir, 'bob_cert.pem'))
  await page.getByLabel('Member name').fill('bob')
  await page.getByText('Add member bob').first().waitFor()
  await pass('Propose')
  bob('member', 'activate')

  await alice.go('Overview')
  await pass('Add sample data', 'sample of four-eyes')
  await page.reload()
  await alice.sees('The proposal needs more votes')
  assert.equal(await button('Add sample data').count(), 0)
  await alice.kept('sample-waiting')
  const admission = await waiting.getAttribute('href')
  await bobAccepts()
  await save('approval.json')
  const [system] = /sample-\w+/.exec(await table('Approval').innerText())
  const verdict = run('four-eyes-verify', '--service-cert', 'service_cert.pem', '--system', system, '--change', 'deploy version 2', 'approval.json')
  assert.match(verdict, /approved by Sample Beta, Sample Gamma/)
  assert.match(await checklist.textContent(), /Take part yourself/) // a visit is not enough
  await button('Dismiss').click()
  await heading('First steps').waitFor({ state: 'detached' })
  await alice.kept('sample-approval')
  await pass('Remove sample data')
  await bobAccepts()
  await heading('Sample data').waitFor({ state: 'detached' })
  assert.deepEqual([await users(at), await read(`${at}/app/policies`)], [[], { policies: [] }])
  assert.equal(await heading('First steps').count(), 0)
  await page.goto(origin + admission)
  for (const text of ['Add user Sample Cy', 'What changed']) await alice.sees(text)
  await alice.isBrief('accepted sample of four-eyes')
  await admitConsoleKey({ organisation: 'Alpha', role: 'requester' })
  bob('proposal', 'vote', page.url().split('/').pop())
  await consoleWorks('GET /', 'GET /policies', 'POST /list')
}

// registry loses its connection after the first entry.
async function registry() {
  await fillWizard('register', /^Registry/)
  await create()
  const app = await link('Open the application', checklist).getAttribute('href')
  const entries = async () => (await read(`${app}log`)).total
  alice.expected.push(/ERR_FAILED.*\/tunnels$/)
  await page.route('**/tunnels', async route => ((await entries()) ? route.abort() : route.continue()))
  await pass('Add sample data')
  await button('Try again').first().waitFor()
  assert.equal(await entries(), 1)
  await alice.kept('sample-interrupted')
  await page.unrouteAll({ behavior: 'wait' })
  await page.reload()
  assert.match(await save('statement.cose'), /Sample release 2\.0/)
  assert.equal(await entries(), 3)
  await alice.kept('sample-entries')
  await openApplication('Sample issuer')
  await pass('Remove sample data')
  await button('Add sample data').waitFor()
  assert.deepEqual((await read(`${app}rules`)).issuers, [])
  await consoleWorks('GET /', 'GET /rules', 'GET /log')
}

try {
  await page.goto(address)
  await heading('No networks').waitFor()
  for (const story of [sharedRisk, fourEyes, registry]) await story()
  assert.deepEqual(alice.faults(), [])
} catch (e) {
  console.error(await page.locator('body').innerText(), alice.faults())
  throw e
} finally {
  await browser.close()
}
