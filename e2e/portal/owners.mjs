// For the scripts with one hostile case each: the command line, and several browsers that are signed in as the owner.
//
// Their arguments are SIGN-IN-ADDRESS DATA DIR; DATA is the server's directory, DIR an empty one.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { launch } from './browser.mjs'
import { PASSPHRASE } from './passphrase.mjs'
import { person } from './person.mjs'

const [address, data, dir] = process.argv.slice(2)
export const { origin } = new URL(address)
export const path = name => join(dir, name)
export const file = name => readFileSync(path(name), 'utf8')
const options = { cwd: dir, encoding: 'utf8', stdio: 'pipe', env: { ...process.env, XDG_STATE_HOME: path('state') } }
export const synod = (...args) => execFileSync(join(import.meta.dirname, '../../bin/synod'), args, options)
export const manage = (...args) => synod(...args, '--data', data)

// reach saves the present certificate of the network bank, and returns the options that name its service.
export function reach(certificate) {
  const url = JSON.parse(manage('network', 'show', 'bank', '-o', 'json')).properties.appUri
  synod('identity', 'get', '--url', url, '--out', certificate)
  return ['--url', url, '--service-cert', certificate]
}

export const browser = await launch()
const everybody = []

export async function owner(name, browserOptions) {
  const who = await person(browser, origin, name, browserOptions)
  everybody.push(who)
  await who.page.goto(/https:\S+/.exec(manage('portal'))[0])
  await who.link('Create network').first().waitFor()
  return Object.assign(who, {
    visit: (page = '') => who.open(`${origin}/portal/networks/bank${page}`),
    signed: () => who.requests.filter(r => r.headers()['content-type'] === 'application/cose').map(r => r.url()),
    async confirm(button) {
      await who.button(button, who.dialog).click()
      await who.dialog.first().waitFor({ state: 'detached' }) // a second one can ask for the passphrase
    },
    async save(button, name) {
      const [download] = await Promise.all([who.page.waitForEvent('download'), who.button(button).click()])
      await download.saveAs(path(name))
    },
    async importKey(files, passphrase = PASSPHRASE) {
      await who.button('Import a key').click()
      await who.dialog.getByLabel('Key file').first().setInputFiles(files.map(path))
      await who.dialog.getByLabel('Passphrase').fill(passphrase)
      await who.confirm('Import')
    },
  })
}

export async function story(steps) {
  try {
    await steps()
    for (const who of everybody) assert.deepEqual(who.faults(), [], who.name)
  } catch (e) {
    for (const who of everybody) {
      const shown = await who.page.locator('main, [role=dialog]').allInnerTexts()
      console.error(who.name, who.page.url(), who.faults(), shown.join(' --- ').replace(/\s+/g, ' ').slice(0, 4000))
    }
    throw e
  } finally {
    await browser.close()
  }
}
