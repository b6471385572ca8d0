// Alice has only a browser. Bob proposes applications, and Carol's CI rebuilds them.
//
// usage: node statements.mjs SIGN-IN-ADDRESS DATA DIR; DATA is the server's directory, DIR an empty one
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, kept, launch, open, pinned } from './browser.mjs'
import { PASSPHRASE } from './passphrase.mjs'

const [address, data, dir] = process.argv.slice(2)
const run = (program, ...args) => execFileSync(program, args, { cwd: dir, encoding: 'utf8', stdio: 'pipe' })
const synod = (...args) => run(join(import.meta.dirname, '../../bin/synod'), ...args)
const git = (...args) => run('git', '-C', 'app', '-c', 'user.name=a', '-c', 'user.email=a@a.example', ...args)
const file = name => readFileSync(join(dir, name), 'utf8')
const write = (name, text) => writeFileSync(join(dir, name), text)

const names = ['alice', 'bob', 'carol']
for (const name of [...names, 'teller']) synod('member', 'keygen', '--name', name, '--enc-key')
const founders = names.flatMap(n => ['--members', `{certificate:${n}_cert.pem,encryptionkey:${n}_enc_pubk.pem,identifier:${n}}`])
synod('network', 'create', 'bank', '--node-count', '1', '--app-type', 'customImage', '--data', data, ...founders)
const url = JSON.parse(synod('network', 'show', 'bank', '--data', data, '-o', 'json')).properties.appUri
synod('identity', 'get', '--url', url, '--out', 'service_cert.pem')
const service = (...args) => synod(...args, '--url', url, '--service-cert', 'service_cert.pem')
service('member', 'activate', ...names.flatMap(n => ['--as', n]))
service('app', 'ci-key', 'add', 'ci', '--as', 'carol')

mkdirSync(join(dir, 'app/src'), { recursive: true })
write('app/app.json', '{"endpoints":{"/rate":{"get":{"js_module":"app.js","js_function":"rate","mode":"readonly","authn_policies":["no_auth"]}}}}')
write('app/src/app.ts', 'export function rate(): number { return 1 }\n')
service('app', 'deploy', 'app', '--source', '--as', 'bob', '--as', 'carol')
write('app/src/app.ts', 'export function rate(): number { return 2 }\n')
for (const line of ['init', 'remote add origin https://git.example/bank.git', 'add .', 'commit --no-gpg-sign -m rate']) git(...line.split(' '))
synod('app', 'build', 'app', '--source', '--out', 'bundle.json')

const deploy = text => ({ name: 'set_js_app', args: { bundle: JSON.parse(text), disable_bytecode_cache: false } })
const [trueApp, falseApp] = [file('bundle.json'), file('bundle.json').replace('return 2;', 'return 99;')].map(deploy)
function propose(...actions) {
  write('p.json', JSON.stringify({ actions }))
  return JSON.parse(service('proposal', 'create', 'p.json', '--as', 'bob', '-o', 'json')).proposalId
}
const verify = (id, as) => service('app', 'verify', 'app', '--proposal', id, '--as', as)

const base = `${new URL(address).origin}/portal`
const browser = await launch()
const alice = await open(browser, base)
const { page } = alice
const dialog = page.getByRole('dialog')
const button = (name, at = page) => at.getByRole('button', { name, exact: true })
const sees = (text, at = page) => at.getByText(text).first().waitFor()
const lacks = async text => assert.equal(await page.getByText(text).filter({ visible: true }).count(), 0, `the page shows ${text}`)
const show = id => page.goto(`${base}/networks/bank/proposals/${id}`)

async function read(path) {
  const headers = { 'X-Synod-Session': await page.evaluate(() => localStorage.getItem('session')) }
  return (await page.request.get(`${base}/v1/networks/bank/node/primary/${path}?api-version=2024-07-01`, { headers })).json()
}
const notesOn = id => read(`gov/members/proposals/${id}/notes`)
const report = json => page.route(/\/notes\?/, r => r.fulfill({ json }))

async function honestChange(id) {
  verify(id, 'bob')
  await show(id)
  for (const text of ['Source not verified', 'proposer’s own statement', 'Open to anybody, as before: GET /rate']) await sees(text)
  await page.getByRole('img', { name: /^Verified.*the proposer signed this text/ }).waitFor()
  assert.deepEqual(await page.locator('.app-diff .s-attention').allInnerTexts(), [], 'warnings on an honest change')
  await lacks('disable_bytecode_cache')
  await kept(alice, 'statement-none')
  await button('Accept').click()
  await sees('Source not verified', dialog.locator('.notice.s-attention'))
  await sees('A vote cannot be changed', dialog)
  await button('Cancel', dialog).click()

  verify(id, 'ci')
  await button('Add a comment').click()
  await dialog.getByLabel('Your comment').fill('Why 2?')
  await kept(alice, 'statement-comment')
  await button('Sign and send', dialog).click()
  await sees('Why 2?', page.locator('main blockquote'))
  await sees('Source verified')
  await sees(/The CI of carol\s+says that it matches. Checkout: “commit \w{12}… of https:\/\/git.example\/bank.git/)
  await check(alice, 'verified source')
  await kept(alice, 'statement-matches')
  const shown = JSON.parse(service('proposal', 'show', id, '-o', 'json'))
  assert.deepEqual([shown.ballotCount, shown.notes.comments[0].comment], [0, 'Why 2?'])
  await pinned(page, 'bank', pin => pin.trustFile)
}

// The server reports the honest proposal's statements for the false one, and never the real statement.
async function falseBundle(id, honest) {
  await report(await notesOn(honest))
  await show(id)
  await sees('Source not verified')
  assert.throws(() => verify(id, 'ci'), { status: 3 })
  await button('Accept').click()
  await sees('Source differs', dialog)
  await kept(alice, 'statement-differs-vote')
  await button('Cancel', dialog).click()
  await dialog.waitFor({ state: 'detached' })
  await sees('Source differs', page.getByRole('alert'))
  await lacks('Source verified')
  await kept(alice, 'statement-differs')
}

// The server keeps the browser from asking a node.
async function forgedStatements(id, honest) {
  const [real, moved] = [await notesOn(id), await notesOn(honest)]
  const [carol] = real.value
  const forged = { ...carol, notes: [btoa(atob(carol.notes[0]).replace('differs', 'matches'))] }
  const stranger = { ...carol, certificate: file('teller_cert.pem') }
  alice.expected.push(/status of 502 .*\/tunnels$/)
  await page.route(/\/tunnels$/, r => r.fulfill({ status: 502, json: { error: { message: 'BLOCKED' } } }))
  await report({ ...real, value: [forged, stranger, ...moved.value] })
  await show(id)
  for (const text of ['its signature is invalid', 'signed for another proposal', 'not in this browser’s trust file', 'could be missing']) await sees(text)
  await lacks(/Source verified|it matches/)
  await kept(alice, 'statement-forged')

  // Even a true statement does not verify then: a later one could be withheld.
  await report(moved)
  await show(honest)
  await sees('The CI of carol')
  await sees('Source not verified')
  await page.unrouteAll({ behavior: 'ignoreErrors' })
}

async function manyActions() {
  const snapshots = Array(30).fill({ name: 'trigger_snapshot' })
  const user = { name: 'set_user', args: { cert: file('teller_cert.pem') } }
  const opened = deploy(file('bundle.json').replace('"readonly"', '"readwrite"'))
  await show(propose(trueApp, user, { name: 'set_sealed_resume', args: { allowed: true } }, ...snapshots, opened))
  await sees('Anybody could call this endpoint')
  await lacks(/ID [0-9a-f]{64}/)
  await kept(alice, 'statement-actions')
  await button('Accept').click()
  const texts = ['all 34 actions', 'changes the application more than once', /ID [0-9a-f]{64}/, 'Allow the service to resume', 'give up rollback protection', 'Source not verified']
  for (const text of texts) await sees(text, dialog)
  assert.equal(await dialog.locator('ol.steps > li:visible').count(), 34)
  await kept(alice, 'statement-actions-vote')
  await button('Sign and send', dialog).click()
  await sees('The vote of alice is in the ledger')
}

try {
  await page.goto(address)
  await page.getByRole('link', { name: 'bank', exact: true }).first().waitFor()
  await page.goto(`${base}/keys`)
  await button('Import a key').click()
  await dialog.getByLabel('Key file').setInputFiles(['cert', 'privk'].map(f => join(dir, `alice_${f}.pem`)))
  await dialog.getByLabel('Passphrase').fill(PASSPHRASE)
  await button('Import', dialog).click()
  await dialog.waitFor({ state: 'detached' })
  while ((await read('node/network')).service_status !== 'Open') await page.reload() // tunnels need that
  const [honest, lie] = [propose(trueApp), propose(falseApp)]
  await honestChange(honest)
  await falseBundle(lie, honest)
  await forgedStatements(lie, honest)
  await manyActions()
  assert.deepEqual(alice.faults(), [])
} catch (e) {
  console.error(page.url(), alice.faults(), (await page.locator('main, [role=dialog]').allInnerTexts()).join('\n---\n').slice(-3000))
  throw e
} finally {
  await browser.close()
}
