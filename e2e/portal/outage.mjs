// What an operator sees before, during and after an outage.
//
// usage: node outage.mjs SIGN-IN-ADDRESS DATA-DIR DIR
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, kept, launch, open, shots } from './browser.mjs'
import { goTo } from './navigation.mjs'
import { findEveryPage, hardware, housekeeping, unfoldIDs } from './sections.mjs'

const [address, data, dir] = process.argv.slice(2)
const synod = (...args) => execFileSync(join(import.meta.dirname, '../../bin/synod'), args, { cwd: dir, encoding: 'utf8', stdio: 'pipe' })
const browser = await launch()
const s = await open(browser, address)
const { page } = s
const main = page.getByRole('main')
const look = shots ? kept : check
const go = name => goTo(page, name)
const panel = name => main.locator('.panel').filter({ has: page.getByRole('heading', { name, exact: true }) })
const sees = (text, at = main) => at.getByText(text).first().waitFor()
const account = page.getByRole('button', { name: /^Signed in as/ })
const OLD = /Old data from \d\d:\d\d:\d\d/
const isOpen = () => main.getByRole('link', { name: /^Availability/ }).getByText(/%|not measured yet/).first().waitFor()
const allCurrent = () => page.locator('.old, .bar').first().waitFor({ state: 'detached' })
const status = () => page.evaluate(async () => {
  const r = await fetch('/portal/v1/networks/bank', { headers: { 'X-Synod-Session': localStorage.getItem('session') } })
  return (await r.json()).status
})

let alice // the flags with which she signs

function propose(name, args) {
  writeFileSync(join(dir, 'proposal.json'), JSON.stringify({ actions: [{ name, args }] }))
  synod('proposal', 'create', 'proposal.json', '--vote', ...alice)
}

// found makes a network whose application has thrown twice: without details in the log, and with them.
async function found() {
  synod('member', 'keygen', '--name', 'alice', '--enc-key')
  synod('network', 'create', 'bank', '--node-count', '1', '--app-type', 'customImage', '--data', data, '--members', '{certificate:alice_cert.pem,encryptionkey:alice_enc_pubk.pem,identifier:alice}')
  await page.goto(address)
  await main.getByRole('link', { name: 'bank', exact: true }).click()
  const { appUri, serviceCertificate } = await status()
  writeFileSync(join(dir, 'service_cert.pem'), serviceCertificate)
  alice = ['--as', 'alice', '--url', appUri, '--service-cert', 'service_cert.pem']
  synod('member', 'activate', ...alice)
  await isOpen()
  const get = { js_module: 'a.js', js_function: 'pay', mode: 'readonly', authn_policies: ['no_auth'], forwarding_required: 'never', openapi: {} }
  const module = 'export function pay() { console.log("paying"); throw new Error("no funds") }'
  for (const [name, args] of Object.entries({
    set_js_app: { bundle: { metadata: { endpoints: { '/pay': { get } } }, modules: [{ name: 'a.js', module }] } },
    set_js_runtime_options: { max_heap_bytes: 1e8, max_stack_bytes: 1e6, max_execution_time_ms: 5000, log_exception_details: true },
  })) {
    propose(name, args)
    assert.equal((await s.context.request.get(`${appUri}/app/pay`)).status(), 500)
  }
}

async function menu() {
  await account.focus()
  for (const [key, name] of Object.entries({ Enter: 'Networks', ArrowUp: 'Sign out', Home: 'Networks', ArrowDown: 'Alerts', k: 'Keys' })) {
    await page.keyboard.press(key)
    assert.equal(await page.locator(':focus').innerText(), name)
  }
  assert.equal(await page.locator('.rail').getByText('Settings').count(), 1)
  await check(s, 'menu')
  await page.keyboard.press('Escape')
  await page.getByRole('menu').waitFor({ state: 'hidden' })
  await account.and(page.locator(':focus')).waitFor()
}

async function logs() {
  const lines = synod('logs', 'bank', '--tag', 'app', '--data', data, '-o', 'json').trim().split('\n').map(l => JSON.parse(l))
  assert.deepEqual(lines.map(l => l.exception ?? l.text), ['paying', true, 'paying', true])
  await go('Logs')
  await main.getByText('Application', { exact: true }).click()
  await page.waitForURL(/tag=app/)
  await sees(/^4 lines$/)
  assert.deepEqual(await main.locator('.line .level').allInnerTexts(), ['', 'exception', '', 'exception'])
  await look(s, 'application-logs')
}

async function sections() {
  const network = new URL('/portal/networks/bank', address).href
  await findEveryPage(s, network)
  await unfoldIDs(s, (await status()).nodes[0].nodeId)
  await hardware(s, propose)
  synod('backup', 'create', 'bank', '--data', data)
  await housekeeping(s, network)
}

async function metrics() {
  await go('Metrics')
  for (const minutes of [15, 5]) {
    await main.getByText(`${minutes} min`, { exact: true }).click()
    await page.waitForURL(new RegExp(`range=${minutes}m`))
  }
  await sees('One value for each 10 s')
  await main.getByRole('img', { name: /^Latency: half of the requests \d/ }).waitFor()
  await kept(s, 'sparse-metrics')
}

// warnings counts what has the colour of a warning about old data, in the shell and in the page.
const warnings = () => page.locator('.old, .bar').evaluateAll(all => {
  const amber = getComputedStyle(document.querySelector('.bar')).backgroundColor
  return all.filter(e => e.checkVisibility() && getComputedStyle(e).backgroundColor === amber).length
})

async function offline() {
  await go('Trust')
  await sees('The operator can read the private data.', panel('Who can read this?'))
  await go('Overview')
  await sees(/^100 %$/)
  await sees('Compare', panel('To do'))
  await sees('Code for a client')
  s.expected.push(/ERR_INTERNET_DISCONNECTED/)
  await s.context.setOffline(true)
  await page.keyboard.press('r')
  await sees(OLD)
  await sees('The present state of the network is not known')
  assert.doesNotMatch(await main.innerText(), /Healthy|1 of 1 ready|Nothing to do|100 %/)
  await kept(s, 'offline')
  await go('Trust')
  await sees('This is unknown while', panel('Who can read this?'))
  await main.getByText('Details for auditors').click()
  await sees(OLD, main.locator('details'))
  await sees('1 of 1 trusted nodes')
  assert.equal(await warnings(), 1)

  // A page whose script has not been loaded yet says so, and the others keep working.
  s.expected.push(/dynamically imported module/, /ERR_FAILED.*\/assets\//)
  await page.route('**/portal/assets/*.js', route => route.abort()) // else the browser's cache has it
  await go('Ledger')
  await main.getByRole('heading', { name: 'This page cannot be shown' }).waitFor()
  await look(s, 'not-loaded')
  await go('Overview')
  await sees('The present state of the network is not known')
  await go('Ledger')
  await page.unrouteAll()
  await s.context.setOffline(false)
  await main.getByRole('button', { name: 'Reload' }).click()
  await main.getByRole('heading', { name: 'Ledger', level: 1 }).waitFor()
  await allCurrent()
}

async function unfolded(name) {
  await go(name)
  if (name === 'Trust') await main.getByText('Details for auditors').click()
}

async function outage() {
  const pages = { Requests: 'GET /pay', Nodes: 'elected in view', Members: 'alice', Trust: '1 of 1 trusted nodes' }
  for (const [name, text] of Object.entries(pages).reverse()) {
    await unfolded(name)
    await sees(text)
  }
  s.expected.push(/status of 50[234]/)
  const [{ pid }] = (await status()).nodes
  process.kill(pid, 'SIGSTOP') // if the only node ended, the managed service would begin a recovery at once
  await whileDown(pages).finally(() => process.kill(pid, 'SIGCONT'))
  await isOpen()
  await allCurrent()
}

async function whileDown(pages) {
  for (const [name, text] of Object.entries(pages)) {
    await unfolded(name)
    await sees(text)
    await sees(OLD)
    await sees(text)
    await kept(s, `outage-${name.toLowerCase()}`)
  }
  await sees('This is unknown while', panel('Who can read this?'))
  await go('Overview')
  await sees(/^Down$/)
  await sees(/^(Not available|Too few nodes are left)/, panel('To do')) // the server soon counts the node as lost
  assert.doesNotMatch(await main.innerText(), /Healthy|1 of 1 ready|Nothing to do|100 %/)
  await look(s, 'outage-overview')
}

async function leave() {
  s.expected.push(/status of 40[149]/)
  synod('network', 'delete', 'bank', '--yes', '--data', data)
  await sees('No network has this name')
  await account.click()
  await page.getByRole('menuitem', { name: 'Sign out' }).click()
  await page.getByRole('heading', { name: /^Sign in/, level: 1 }).waitFor()
}

try {
  for (const part of [found, menu, logs, sections, metrics, offline, outage, leave]) await part()
  assert.deepEqual(s.faults(), [])
} catch (e) {
  console.error(await main.innerText(), s.faults())
  throw e
} finally {
  await browser.close()
}
