// Members use their own pages (synod portal --connect), and the server lies in what their dialogs read.
//
// usage: node signing.mjs SIGN-IN-ADDRESS DATA DIR; DATA is the server's directory, DIR an empty one
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createPrivateKey, sign } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, kept, launch, open } from './browser.mjs'
import { PASSPHRASE } from './passphrase.mjs'

const [address, data, dir] = process.argv.slice(2)
const binary = join(import.meta.dirname, '../../bin/synod')
const synod = (...args) => execFileSync(binary, args, { cwd: dir, encoding: 'utf8', stdio: 'pipe' })
const file = name => readFileSync(join(dir, name), 'utf8')

for (const name of ['alice', 'bob', 'carol', 'guest', 'other']) synod('member', 'keygen', '--name', name, '--enc-key')
const founders = ['alice', 'bob', 'carol'].flatMap(n => ['--members', `{certificate:${n}_cert.pem,encryptionkey:${n}_enc_pubk.pem,identifier:${n}}`])
synod('network', 'create', 'bank', '--node-count', '1', '--app-type', 'customImage', '--data', data, ...founders)
const url = JSON.parse(synod('network', 'show', 'bank', '--data', data, '-o', 'json')).properties.appUri
synod('identity', 'get', '--url', url, '--out', 'service_cert.pem')
const at = ['--url', url, '--service-cert', 'service_cert.pem']
synod('member', 'activate', '--as', 'alice', '--as', 'bob', ...at)
function propose(...actions) {
  writeFileSync(join(dir, 'p.json'), JSON.stringify({ actions }))
  return /[0-9a-f]{64}/.exec(synod('proposal', 'create', 'p.json', '--as', 'bob', ...at))[0]
}

const local = spawn(binary, ['portal', '--connect', new URL(address).origin, '--server-ca', join(data, 'ca.pem'), '--listen', '127.0.0.1:0'], { stdio: ['ignore', 'pipe', 'inherit'] })
const base = /http:\S+\/portal/.exec((await once(local.stdout, 'data'))[0])[0]
const browser = await launch()
const alice = await open(browser, base)
const { page } = alice
const dialog = page.getByRole('dialog')
const button = (name, where = page) => where.getByRole('button', { name, exact: true })
const go = path => page.goto(`${base}/networks/bank/${path}`)

// read asks the honest server.
const read = async path => {
  const headers = { 'X-Synod-Session': await page.evaluate(() => localStorage.getItem('session')) }
  return (await page.request.get(`${base}/v1/networks/bank/${path}?api-version=2024-07-01`, { headers })).text()
}
const gov = path => read(`node/primary/gov/${path}`)
const members = async () => Object.fromEntries(JSON.parse(await gov('service/members')).value.map(m => [m.memberData?.identifier, m]))
const lie = (on, pattern, change) => on.route(pattern, async route => {
  try {
    const response = await route.fetch()
    await route.fulfill({ response, body: change(await response.text()) })
  } catch {} // the page has left meanwhile
})
// The page is left first. It reads again at each event, and would ask the honest server for what a lie has named.
async function honest() {
  await page.goto(`${base}/keys`)
  await page.unrouteAll({ behavior: 'ignoreErrors' })
}

async function importKey(on, name) {
  const form = on.getByRole('dialog')
  await form.getByLabel('Key file').setInputFiles(['cert', 'privk', 'enc_privk', 'enc_pubk'].map(f => join(dir, `${name}_${f}.pem`)))
  await form.getByLabel('Passphrase').fill(PASSPHRASE)
  await button('Import', form).click()
  await form.waitFor({ state: 'detached' })
}

async function activationElsewhere() {
  await go('members')
  await button('Join as carol').click()
  for (const message of ['request to join', 'joining']) {
    await dialog.getByText(message, { exact: true }).waitFor({ state: 'attached' })
    const [request] = await Promise.all([page.waitForEvent('download'), button('Download request.tbs', dialog).click()])
    const signature = sign('sha384', readFileSync(await request.path()), createPrivateKey(file('carol_privk.pem')))
    await dialog.getByLabel('Or the signature itself').fill(signature.toString('base64'))
    await button('Sign and send', dialog).click()
  }
  await page.getByText('carol is active.').waitFor()
  assert.equal((await members()).carol.status, 'Active')
}

async function preview() {
  const code = `export function f() {}\n${'// filler\n'.repeat(2500)}// LAST_LINE`
  const get = { js_module: 'a.js', js_function: 'f', mode: 'readonly', authn_policies: ['no_auth'], forwarding_required: 'never', openapi: {} }
  const metadata = { endpoints: { '/a': { get } } }
  const id = propose(
    { name: 'set_js_app', args: { bundle: { metadata, modules: [{ name: 'a.js', module: code }] } } },
    { name: 'set_node_join_policy', args: { policy: 'export function apply() {\n  return true // ADMITS_ALL\n}' } },
  )
  await lie(page, /javascript-app\?/, () => JSON.stringify(metadata))
  await lie(page, /javascript-modules\?/, () => '{"value":[{"moduleName":"/a.js"}]}')
  await page.route(/javascript-modules\/.+/, r => r.fulfill({ body: code }))
  await page.route(/\/preview$/, r => r.fulfill({ json: { changes: [], effects: [], lasting: [] } }))
  await go(`proposals/${id}`)
  await page.getByText('0 files changed').waitFor()
  await page.getByRole('img', { name: /^Reported.*the present application/ }).waitFor()
  const actions = await page.locator('ol.steps').first().textContent()
  for (const part of ['LAST_LINE', 'ADMITS_ALL', 'Open to anybody, as before: GET /a']) assert.ok(actions.includes(part), `the preview lacks ${part}`)
  await check(alice, 'preview')
  await honest()
  return id
}

async function ballots(harmful) {
  while (JSON.parse(await read('node/primary/node/network')).service_status !== 'Open') await go('members') // for the tunnel
  const harmless = propose({ name: 'trigger_snapshot' })
  const [text, record] = [await gov(`members/proposals/${harmless}/actions`), await gov(`members/proposals/${harmless}`)]
  await lie(page, new RegExp(`${harmful}/actions`), () => text)
  await go(`proposals/${harmful}`)
  await button('Write a ballot').click()
  await dialog.getByText('has shown you another text').waitFor()
  assert.ok(await button('Sign and send', dialog).isDisabled())
  await honest()

  await lie(page, new RegExp(`proposals/${harmless}\\?`), () => record.replace(harmless, harmful))
  await go(`proposals/${harmless}`)
  await button('Write a ballot').click()
  await dialog.getByText('against the proposal').waitFor()
  const typed = 'export function vote() { return true /* TYPED */ }'
  await dialog.getByLabel('Ballot').fill(typed)
  await dialog.getByText('what your script returns').waitFor()
  await dialog.getByText('Create a snapshot').waitFor()
  await check(alice, 'own ballot')
  await button('Sign and send', dialog).click()
  await page.getByText('is in the ledger').waitFor()
  assert.equal(await gov(`members/proposals/${harmless}/ballots/${(await members()).alice.memberId}`), typed)
  await honest()

  await lie(page, new RegExp(`governance/${harmless}$`), t => t.replaceAll('"what":"voted"', '"what":"voted","vote":"against"'))
  await go(`proposals/${harmless}`)
  await page.getByRole('img', { name: /^Reported.*the result of the script/ }).waitFor()
  await honest()
}

// Without a node, nothing shows which proposal has the ID in a ballot.
async function blockedTunnel() {
  const id = propose({ name: 'trigger_ledger_rekey' })
  const verified = page.locator('main [aria-label^=Verified]')
  alice.expected.push(/status of 502 .*\/tunnels$/)
  await page.route(/\/tunnels$/, r => r.fulfill({ status: 502, json: { error: { message: 'BLOCKED' } } }))
  await go(`proposals/${id}`)
  await page.getByRole('img', { name: /^Verified.*the proposer signed this text/ }).waitFor()
  await page.getByRole('img', { name: /^Verified.*signed by the key/ }).waitFor()
  await button('Write a ballot').click()
  await dialog.getByText(/could count for another proposal.*It can stop that one.*Reported cause: “BLOCKED”/).waitFor()
  await button('Sign and send', dialog).click({ trial: true }) // it waits for the list of actions
  assert.ok(await button('Sign and send', dialog).isEnabled(), 'a vote against needs no node')
  for (const script of ['return true', 'return 1 > 0']) {
    await dialog.getByLabel('Ballot').fill(`export function vote() { ${script} }`)
    await dialog.getByText(script === 'return true' ? 'for the proposal' : 'what your script returns', { exact: true }).waitFor()
    assert.ok(await button('Sign and send', dialog).isDisabled(), `${script} can be signed without a node`)
    await dialog.getByText('so it cannot be signed').waitFor()
  }
  await check(alice, 'blocked tunnel')
  await button('Cancel', dialog).click()
  await dialog.waitFor({ state: 'detached' })
  await page.getByText('Not verified', { exact: true }).waitFor()
  assert.equal(await verified.count(), 0, 'marks that call something verified')
  await honest()
}

// The pin of a browser, as a later recovery reads it.
const pinOf = on => on.evaluate(() => new Promise(done => {
  indexedDB.open('synod').onsuccess = e => {
    e.target.result.transaction('pins').objectStore('pins').get('bank').onsuccess = got => done(got.target.result)
    e.target.result.close()
  }
}))

async function anchor() {
  const id = propose({ name: 'trigger_snapshot' })
  const seqno = a => Number(a?.committed.split('.')[1] ?? 0)
  await lie(page, /node\/founding$/, t => t.replace(/"committed":\s*"[\d.]+"/, '"committed":"2.999999"'))
  await go(`proposals/${id}`)
  const before = seqno((await pinOf(page)).anchor)
  await button('Accept').click()
  await button('Sign and send', dialog).click()
  let saved = before
  for (const end = Date.now() + 120e3; saved === before && Date.now() < end; ) saved = seqno((await pinOf(page)).anchor)
  assert.ok(saved > before && saved < 999999, `the anchor went from ${before} to ${saved}, want a later one of the node`)
  await page.getByText('You have voted for this proposal').waitFor()
  assert.equal(await button(/^(Accept|Reject)$/).count(), 0)
  await kept(alice, 'own-vote')
  await honest()
}

// proposing opens the dialog that proposes to remove carol, after something else.
async function proposing(first) {
  await go('members')
  await first?.()
  await button('Propose removal', page.getByRole('row').filter({ hasText: 'carol' })).click()
  await dialog.getByText('Details for auditors', { exact: true }).waitFor()
}

// The list of actions reads the keys of this browser. A transaction that writes there holds it up.
async function unseenActions() {
  await proposing(async () => {
    await page.getByText('key here').first().waitFor()
    await page.evaluate(() => new Promise(holds => {
      indexedDB.open('synod').onsuccess = e => {
        const keys = e.target.result.transaction('keys', 'readwrite').objectStore('keys')
        const hold = () => {
          if (!globalThis.released) keys.count().onsuccess = hold
        }
        holds(hold())
      }
    }))
  })
  assert.equal(await dialog.locator('ol.steps').count(), 0, 'the actions were not held up')
  assert.ok(await button('Propose only', dialog).isDisabled(), 'a proposal can be signed before its actions are shown')
  await page.evaluate(() => { globalThis.released = true })
  await button('Propose only', dialog).click({ trial: true })
  assert.equal(await dialog.locator('ol.steps').count(), 1)
}

async function reasons() {
  const title = 'Carol has left <b>Contoso</b>'
  await proposing()
  await dialog.getByText('Add a reason').click()
  await dialog.getByText('public in the ledger for ever').waitFor()
  await dialog.getByLabel('Title').fill(title)
  await dialog.getByLabel('Description').fill('The board agreed on 4 May.\nHer successor joins next week.\u202e')
  await dialog.getByLabel('Links').fill('javascript:alert(1)')
  await dialog.getByText('Link 1 must begin').waitFor()
  assert.ok(await button('Propose and accept', dialog).isDisabled())
  await dialog.getByLabel('Links').fill('https://b\u0430nk.example/minutes')
  await dialog.getByRole('link', { name: /xn--/ }).waitFor()
  await check(alice, 'reason typed')
  await button('Propose and accept', dialog).click()
  await dialog.waitFor({ state: 'detached' })
  await go('proposals?q=has+left')
  const row = page.getByRole('row').filter({ hasText: title })
  await row.waitFor()
  await check(alice, 'reason listed')
  await row.getByRole('link', { name: /^Remove/ }).click()
  await page.getByRole('heading', { level: 1, name: /^Remove/ }).waitFor()
  await page.locator('blockquote').getByText('next week.⟨U+202E⟩').waitFor()
  await page.getByText('alice voted for it').waitFor()
  const id = page.url().split('/').pop()
  assert.equal(JSON.parse(synod('proposal', 'show', id, '-o', 'json', ...at)).reason.title, title)
  synod('proposal', 'vote', id, '--against', '--comment', '=Not before June', '--as', 'carol', ...at)
  await lie(page, new RegExp(`governance/${id}$`), t => t.replace('Not before June', 'FORGED'))
  await page.reload()
  await page.getByText('=Not before June', { exact: true }).waitFor()
  await check(alice, 'reason shown')
  const [csv] = await Promise.all([page.waitForEvent('download'), button('Export CSV').click()])
  assert.match(readFileSync(await csv.path(), 'utf8'), /Contoso<\/b>,The board .*,https:\/\/xn--.*,'=Not before June\n/s)
  await honest()

  // If only the ballot fails, the dialog offers no second proposal.
  alice.expected.push(/status of 400 .*:submit/)
  await page.route(/:submit/, r => r.fulfill({ status: 400, json: { error: { message: 'REFUSED' } } }))
  await proposing()
  await dialog.getByText('An open proposal has the same actions').waitFor()
  const [reply] = await Promise.all([page.waitForResponse(/proposals:create/), button('Propose and accept', dialog).click()])
  const unvoted = (await reply.json()).proposalId
  await dialog.getByText('your vote is not confirmed').waitFor()
  assert.equal(await button(/^Propose/, dialog).count(), 0)
  await honest()
  await go(`proposals/${unvoted}`)
  await button('Accept').click()
  await dialog.getByLabel('Comment').fill('As agreed.\nSee the "minutes".')
  await dialog.locator('blockquote').waitFor()
  await dialog.getByText('for this text, and no other').waitFor()
  await check(alice, 'reason of a vote')
  await button('Sign and send', dialog).click()
  await page.getByText('alice voted for it').waitFor()
  assert.match(synod('proposal', 'show', unvoted, ...at), /> As agreed.\n {2}> See the "minutes"/)
}

// The server's clock is a day ahead, and it refuses each proposal as too old.
async function time() {
  const ahead = seconds => Math.floor(Date.now() / 1000) + seconds
  const label = 'ccf.gov.msg.created_at'
  const early = [] // by how many seconds each message is dated ahead
  alice.expected.push(/status of 400 .*proposals:create/)
  await page.route(/\/v1\/(?!events)/, async route => {
    const headers = { date: new Date(ahead(86400) * 1000).toUTCString() }
    const body = route.request().postDataBuffer()
    if (body && !body.includes(label)) return route.continue()
    if (!body) return route.fetch().then(response => route.fulfill({ response, headers: { ...response.headers(), ...headers } })).catch(() => {})
    early.push(body.readUInt32BE(body.indexOf(label) + label.length + 1) - Date.now() / 1000)
    await route.fulfill({ status: 400, headers, json: { error: { code: 'ProposalCreatedTooLongAgo', message: `after ${ahead(500)}` } } })
  })
  await proposing()
  await dialog.getByText(/The clocks .* differ by/).waitFor()
  for (let i = 0; i < 2; i++) {
    await Promise.all([page.waitForResponse(/proposals:create/), button('Propose only', dialog).click()])
    await dialog.getByText('the proposal must be dated').waitFor()
  }
  assert.ok(early.length >= 2 && early.every(s => s <= 0), `the server got messages that are ${early} s ahead, want none ahead`)
  await honest()
}

// invited returns the check codes that the guest and alice see, while the server changes its record for both.
async function invited(guest, change) {
  await honest()
  await guest.unrouteAll({ behavior: 'ignoreErrors' })
  for (const on of [page, guest]) await lie(on, /\/invitations\?/, t => JSON.stringify({ value: JSON.parse(t).value.map(i => ({ ...i, ...change })) }))
  await Promise.all([guest.reload(), go('members')])
  await button('Propose to add').click()
  return Promise.all([guest, dialog].map(on => on.locator('.codes').innerText()))
}

async function invitation() {
  await go('members')
  await button('Invite organisation').click()
  await dialog.getByLabel('Organisation').fill('Contoso')
  await dialog.getByLabel('Holds a recovery share').uncheck()
  await button('Create link', dialog).click()
  const link = await dialog.getByLabel('Link', { exact: true }).innerText()
  const guest = (await open(browser, base)).page
  await guest.goto(`${base}/invite${new URL(link).hash}`)
  await button('Import the key file', guest).click()
  await importKey(guest, 'guest')
  await guest.locator('.codes').waitFor()
  for (const change of [{ certificate: file('other_cert.pem'), memberId: 'ab'.repeat(32) }, { recovery: true }])
    assert.notEqual(...(await invited(guest, change)), `the check codes hide a change of ${Object.keys(change)}`)
  // The server added a share. Whatever the guest reads out, alice has to want it.
  await dialog.getByLabel('I want Contoso to hold a recovery share').check()
  await dialog.getByText('yes: the proposal has an encryption key').waitFor()
  assert.equal(...(await invited(guest, { certificate: file('guest_cert.pem') + file('other_cert.pem') })))
  await dialog.getByLabel('The check code is the same, and I want Contoso to hold no recovery share').check()
  await dialog.getByText('Recovery share', { exact: true }).waitFor()
  const { key } = await pinOf(page)
  for (const on of [guest, dialog]) assert.equal((await on.locator('.service-code').textContent()).replaceAll(' ', ''), key.slice(0, 24))
  assert.doesNotMatch(await dialog.innerText(), /[0-9a-f]{32}|Digest|Elsewhere/, 'the details are folded')
  await check(alice, 'new member')
  const [reply] = await Promise.all([page.waitForResponse(/proposals:create/), button('Propose only', dialog).click()])
  const { actions } = JSON.parse(await gov(`members/proposals/${(await reply.json()).proposalId}/actions`))
  assert.deepEqual(actions[0].args, { cert: file('guest_cert.pem'), member_data: { identifier: 'Contoso' } })
}

// lateVote: the others remove Carol while Alice's ballot is on its way.
async function lateVote() {
  const id = propose({ name: 'remove_member', args: { member_id: (await members()).carol.memberId } })
  await go('')
  await page.getByText('Remove member carol').first().waitFor()
  await go(`proposals/${id}`)
  alice.expected.push(/status of 400 .*:submit/)
  await page.route(/ballots\/\w+:submit/, route => {
    synod('proposal', 'vote', id, '--as', 'bob', '--as', 'carol', ...at)
    return route.continue()
  })
  await button('Reject').click()
  await button('Sign and send', dialog).click()
  await dialog.getByText('Your vote was not counted. The votes of other members have accepted').waitFor()
  await kept(alice, 'late-vote')
  await honest()
  await go(`proposals/${id}`)
  await page.getByRole('heading', { level: 1, name: 'Remove member carol' }).waitFor()
  await kept(alice, 'removed-member')
}

try {
  await page.goto(`${base}/${new URL(address).hash}`)
  await page.getByRole('link', { name: 'bank', exact: true }).first().waitFor()
  await page.goto(`${base}/keys`)
  await button('Import a key').click()
  await importKey(page, 'alice')
  await activationElsewhere()
  await ballots(await preview())
  await blockedTunnel()
  await anchor()
  await unseenActions()
  await reasons()
  await time()
  await invitation()
  await lateVote()
  assert.deepEqual(alice.faults(), [])
} catch (e) {
  console.error(page.url(), alice.faults(), (await page.locator('main, [role=dialog]').allInnerTexts()).join('\n---\n').slice(-3000))
  throw e
} finally {
  await browser.close()
  local.kill()
}
