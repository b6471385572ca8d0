// The members' browsers, and what several of them do.
import assert from 'node:assert/strict'
import { launch, shots } from '../browser.mjs'
import { PASSPHRASE } from '../passphrase.mjs'
import { person } from '../person.mjs'
import { parties } from './parties.mjs'

// Only the test's browsers resolve this name.
export const host = 'portal.alice.test'
export const people = {}

const browsers = []
export const closeBrowsers = () => Promise.all(browsers.map(browser => browser.close()))

// On a busy machine, a portal that has just started can serve its pages before it has seen a node.
export const BEFORE_FIRST_LOOK = /status of 503 .*\/node\/any\//

// arrive starts a browser on somebody's machine.
export async function arrive(name, at, address) {
  const browser = await launch({ executablePath: at.chromium, args: [`--host-resolver-rules=MAP ${host} ${parties.alice.ip}`] })
  browsers.push(browser)
  const who = await person(browser, new URL(address).origin, name)
  people[name] = who
  await who.open(address)
  return Object.assign(who, {
    visit: (page = '') => who.open(`${who.origin}/portal/networks/bank${page}`),
    signed: () => who.requests.filter(r => r.headers()['content-type'] === 'application/cose').map(r => r.url()),
    // shown keeps the pictures of a page once it has loaded, and checks that it has no failure.
    async shown(screen) {
      await who.page.locator('main h1').first().waitFor()
      await who.page.locator('main .skeletons').first().waitFor({ state: 'detached' })
      await who.seen(`attached-${screen}`)
    },
  })
}

// importKey fills the open dialog with the files of the command line.
export async function importKey(who, party, name = party.name) {
  const files = ['cert', 'privk', 'enc_privk'].map(kind => party.path(`${name}_${kind}.pem`))
  await who.dialog.getByLabel('Key file').first().setInputFiles(files)
  await who.dialog.getByLabel('Passphrase').fill(PASSPHRASE)
  await who.button('Import', who.dialog).click()
  await who.dialog.first().waitFor({ state: 'detached' })
}

// bringKey imports a member's key under Members.
export async function bringKey(who, party, name) {
  await who.go('Members')
  await who.button('Import a key').click()
  await importKey(who, party, name)
}

// votes follows the overview's To do to the one proposal that waits.
export async function votes(who) {
  await who.go('Overview')
  await who.link('Review and vote').click()
  await who.vote()
}

export const sections = who => who.front().getByRole('navigation', { name: 'Sections' }).getByRole('link').allInnerTexts()

export function checkFaults() {
  for (const who of Object.values(people)) assert.deepEqual(who.faults(), [], who.name)
}

// describe prints what everybody sees.
export async function describe() {
  for (const who of Object.values(people).filter(p => !p.page.isClosed())) {
    const shown = await who.page.locator('main, [role=dialog]').allInnerTexts()
    console.error(who.name, who.page.url(), who.faults(), shown.join(' --- ').replace(/\s+/g, ' ').slice(0, 2000))
    if (shots) await who.page.screenshot({ path: `${shots}/failed-${who.name}.png` })
  }
}
