// A lost key: two members replace the third one's, and its old laptop loses its open session. Then a member
// rotates its own key, and keys that no browser has accept a link.
//
// usage: node lost_key.mjs SIGN-IN-ADDRESS SYNOD DATA DIR
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { launch, shots } from './browser.mjs'
import { PASSPHRASE, choosePassphrase } from './passphrase.mjs'
import { person } from './person.mjs'

const [address, binary, data, dir] = process.argv.slice(2)
const { origin } = new URL(address)
const env = { ...process.env, SYNOD_SERVER_DATA: data, XDG_STATE_HOME: dir, XDG_CONFIG_HOME: dir }
const run = (...args) => execFileSync(binary, args, { cwd: dir, env, encoding: 'utf8', stdio: 'pipe' })
const json = (...args) => JSON.parse(run(...args, '-o', 'json'))
const names = ['North', 'South', 'West']
const membersPage = `${origin}/portal/networks/bank/members`
const browser = await launch()
const everybody = await Promise.all([...names, 'West'].map(name => person(browser, origin, name)))
const [north, south, oldLaptop, newLaptop] = everybody
const steps = () => everybody.reduce((sum, who) => sum + who.steps, 0)
const codeAt = at => at.locator('.check-code').filter({ hasText: /\w{4}/ }).first().innerText()

// Each founder is signed in by key, so nobody is an owner.
async function found() {
  for (const name of [...names, 'vault']) run('member', 'keygen', '--name', name, '--enc-key')
  const members = names.flatMap(name => ['--members', `{certificate:${name}_cert.pem,encryption-key:${name}_enc_pubk.pem,identifier:${name}}`])
  run('network', 'create', 'bank', '--node-count', '1', '--app-type', 'sample', '--after-reboot', 'people', ...members)
  run('identity', 'history', 'bank', '--out', 'service.pem')
  Object.assign(env, { SYNOD_URL: json('network', 'show', 'bank').properties.appUri, SYNOD_SERVICE_CERT: 'service.pem' })
  run('member', 'activate', ...names.flatMap(name => ['--as', name]))
  run('network', 'wait', 'bank', '--healthy')
  for (const who of [oldLaptop, south, north]) {
    const { url } = json('network', 'join', json('network', 'invite', 'bank', who.name).link, '--as', who.name)
    await who.front().goto(membersPage + new URL(url).hash)
    await who.button('Import a key').click()
    await who.dialog.locator('input[type=file]').setInputFiles(['cert', 'privk'].map(part => join(dir, `${who.name}_${part}.pem`)))
    await who.dialog.getByLabel('Label').fill(who.name)
    await who.dialog.getByLabel('Passphrase', { exact: true }).fill(PASSPHRASE)
    await who.button('Import', who.dialog).click()
    await who.sees('Key imported.')
  }
  await north.context.grantPermissions(['clipboard-read', 'clipboard-write'])
}

async function linkFor(name) {
  await north.button('Replace key', north.row(name).filter({ hasText: 'Active' })).click()
  await north.sees('It is in your clipboard.')
  return north.page.evaluate(() => navigator.clipboard.readText())
}

async function createKey(who) {
  await choosePassphrase(who.front())
  await who.button('Create the new key').click()
  return codeAt(who.page)
}

// voteAfterComparing follows the link that a notification has.
async function voteAfterComparing(who, name, heard) {
  await who.open(origin + (await north.link('Vote').getAttribute('href')))
  await who.page.getByRole('heading', { name: `Replace the key of ${name}`, exact: true }).waitFor()
  await who.sees('over another channel')
  assert.equal(await codeAt(who.page), heard)
  if (name === 'West') await who.seen('replace-vote')
  await who.vote()
}

async function replaceLostKey() {
  oldLaptop.expected.push(/status of 40[13]/)
  await north.kept('replace-members')
  const before = steps()
  const link = await linkFor('West')
  await north.kept('replace-link')
  await newLaptop.open(link)
  await newLaptop.sees('New key for bank')
  await newLaptop.kept('replace-new-key')
  const heard = await createKey(newLaptop)
  await newLaptop.kept('replace-waiting')
  assert.equal(await codeAt(north.front(north.dialog)), heard)
  assert.ok(await north.button('Propose and accept').isDisabled(), 'the proposal waits for the comparison')
  await north.seen('replace-compare')
  await north.dialog.getByLabel('The check code is the same').check()
  await north.sign('Propose and accept')
  await oldLaptop.row('Members vote').waitFor() // a proposal alone ends nothing
  await voteAfterComparing(south, 'West', heard)
  await newLaptop.sees('The new key of West is in force.')
  console.log(`${steps() - before} steps: three members replace a lost key`)
  assert.ok(steps() - before <= 10)
  await newLaptop.pinned('bank', pin => pin.anchor)
  await newLaptop.sees('3 of 3 members are active')
  await newLaptop.kept('replace-done')

  // Nobody has touched the old laptop, and its page is in the background.
  await oldLaptop.page.getByRole('heading', { name: 'Sign in', exact: true }).waitFor()
  await oldLaptop.button('Sign in as West').click()
  await oldLaptop.sees('This key has no role')
  await south.go('Proposals')
  await south.row('Replace the key of West').waitFor()
  await south.page.close()
}

async function rotate() {
  await linkFor('North')
  await north.link('Create the new key in this browser', north.dialog).click()
  const heard = await createKey(north)
  await north.button('Propose to replace').click()
  await north.dialog.getByLabel('This key shall vote as North').check()
  await north.sign('Propose and accept')
  await voteAfterComparing(newLaptop, 'North', heard)
  await north.sees('The new key of North is in force.')
  await newLaptop.page.close()
  // The new key may invite once the server has seen the change too.
  while (run('server', 'audit').match(/is no longer a member/g).length < 2) await north.page.waitForTimeout(200)
}

// The server swaps the encryption key of a member with an HSM, and keeps the certificate.
async function swappedKeyShows() {
  await north.button('Invite organisation').click()
  await north.dialog.getByLabel('Organisations').fill('west')
  await north.sees('Name in use: west.')
  await north.kept('invite-namesake')
  await north.button('Cancel').click()
  await north.page.route(/\/invitations\?/, async route => {
    if (route.request().method() !== 'GET') return route.continue()
    const { value } = await (await route.fetch()).json()
    const { encryptionKey } = value.at(-1) // that of the lost laptop
    await route.fulfill({ json: { value: value.map(i => ({ ...i, encryptionKey })) } })
  })
  const { page } = oldLaptop
  await oldLaptop.open(await linkFor('South'))
  await page.getByText('Use keys in an HSM or a KMS').click()
  for (const [i, file] of ['vault_cert.pem', 'vault_enc_pubk.pem'].entries()) await page.locator('input[type=file]').nth(i).setInputFiles(join(dir, file))
  await oldLaptop.kept('invite-hsm')
  await oldLaptop.button('Accept with these keys').click()
  const heard = await codeAt(page)
  await oldLaptop.kept('invite-hsm-done')
  assert.equal(heard, json('member', 'check-code', '--as', 'vault').checkCode)
  assert.notEqual(await codeAt(north.front(north.dialog)), heard)
  await north.page.unrouteAll({ behavior: 'wait' })
}

try {
  await found()
  await replaceLostKey()
  await rotate()
  await swappedKeyShows()
  for (const who of everybody) assert.deepEqual(who.faults(), [], who.name)
} catch (e) {
  for (const [i, who] of everybody.filter(p => !p.page.isClosed()).entries()) {
    console.error(`\n${who.name} at ${who.page.url()}\n${who.faults().join('\n')}`)
    console.error((await who.page.locator('main, [role=dialog]').allInnerTexts()).join(' --- ').replace(/\s+/g, ' ').slice(0, 2500))
    if (shots) await who.page.screenshot({ path: `${shots}/failed-${i}.png` })
  }
  throw e
} finally {
  await browser.close()
}
