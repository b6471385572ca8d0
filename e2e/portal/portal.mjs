// The end-to-end test of a consortium, by keyboard: three members make their keys in the
// browser, create a network, activate, deploy an application by vote, use it,
// verify a receipt, replace a node, back up and restore.
//
// usage: node portal.mjs SIGN-IN-ADDRESS DIR; DIR is an empty directory
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { publicEncrypt } from 'node:crypto'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { request as httpsRequest } from 'node:https'
import { join } from 'node:path'
import { check, launch, look, open, picture, shots } from './browser.mjs'
import { goTo } from './navigation.mjs'
import { checkDiagrams } from './diagrams.mjs'
import { keyboard } from './keyboard.mjs'

const [address, work] = process.argv.slice(2)
const { origin } = new URL(address)
const began = Date.now()
const said = what => console.log(`${((Date.now() - began) / 1000).toFixed(1).padStart(6)} s  ${what}`)

const browser = await launch()
const s = await open(browser, origin)
const { page, requests } = s
const k = keyboard(page)
const button = name => page.getByRole('button', { name, exact: true })
const link = name => page.getByRole('link', { name, exact: true })
const dialog = () => page.getByRole('dialog')
const see = s.page.getByRole.bind(s.page)
const seen = name => look(s, name)

const accepted = () => page.locator('.badge').getByText('Accepted', { exact: true }).waitFor()

// sign responds to the dialog that asks with which key to sign.
async function sign(member, how = /^(Sign and send|Propose only)$/) {
  await k.choose(dialog().getByRole('group', { name: 'Sign with' }), new RegExp(member))
  await k.enter(dialog().getByRole('button', { name: how }))
}

// signElsewhere signs with the key file of alice, as with an HSM: the request goes out, and the
// signature comes back.
async function signElsewhere() {
  await k.choose(dialog().getByRole('group', { name: 'Sign with' }), /^Elsewhere/)
  await k.choose(dialog().getByRole('group', { name: 'As', exact: true }), /alice/)
  const [file] = await Promise.all([page.waitForEvent('download'), k.enter(dialog().getByRole('button', { name: 'Download request.tbs' }))])
  await file.saveAs(join(work, 'request.tbs'))
  const signature = execFileSync('openssl', ['dgst', '-sha384', '-sign', 'alice.pem', '-passin', 'pass:correct horse', 'request.tbs'], { cwd: work })
  await k.type(dialog().getByLabel('Or the signature itself'), signature.toString('base64'))
  await k.enter(dialog().getByRole('button', { name: 'Sign and send' }))
}

try {
  await page.goto(address)
  await see('heading', { name: 'Networks', exact: true }).waitFor()
  assert.equal(new URL(page.url()).hash, '', 'the code is gone from the address')
  await see('heading', { name: 'No networks' }).waitFor()
  await seen('empty')
  said('signed in')

  // A network, on one page: alice creates it, bob and carol make their keys beside her.
  await k.press('c')
  await see('heading', { name: 'Create a network' }).waitFor()
  await k.type(page.getByLabel('Name', { exact: true }), 'bank')
  await k.choose(see('radiogroup', { name: 'Nodes' }), '3')
  await k.type(page.getByLabel('Your name'), 'alice')
  await k.type(page.getByLabel('Passphrase of your key file'), 'correct horse')
  await k.type(page.getByLabel('Repeat the passphrase'), 'wrong')
  await page.getByText('The passphrases differ').waitFor()
  assert.ok(await button('Create network').isDisabled(), 'nobody can open the key file')
  await k.type(page.getByLabel('Repeat the passphrase'), 'correct horse')
  await seen('wizard')
  for (const who of ['bob', 'carol']) {
    await k.enter(button('Create another key'))
    await k.type(dialog().getByLabel('Member name'), who)
    for (const label of ['Passphrase of your key file', 'Repeat the passphrase']) await k.type(dialog().getByLabel(label), 'correct horse')
    if (who === 'bob') {
      await seen('wizard-key')
      await Promise.all([page.waitForEvent('download'), k.press('Enter')])
    } else {
      await k.space(dialog().getByLabel('I accept that the key is lost'))
      await k.enter(button('Create key'))
    }
    await button(`Remove ${who}`).waitFor()
  }
  await k.choose(see('group', { name: 'Application' }), /None yet/)
  await k.enter(page.getByText('More options'))
  const rules = see('group', { name: 'Constitution' })
  await k.choose(rules, /^Your own/)
  await page.getByLabel('Constitution file').setInputFiles({ name: 'actions.js', mimeType: 'text/javascript', buffer: Buffer.from([0x4a, 0xf6, 0x72]) })
  await page.getByText('The file is not UTF-8.').waitFor()
  assert.ok(await button('Create network').isDisabled(), 'a refused constitution is not the default')
  await k.choose(rules, /^Managed/)
  await seen('wizard-options')
  const [keyFile] = await Promise.all([page.waitForEvent('download'), k.enter(button('Create network'))])
  await keyFile.saveAs(join(work, 'alice.pem'))
  await page.waitForURL(/\/operations\//)
  said('asked for the network')
  for (const who of ['alice', 'bob', 'carol']) await page.getByText(`${who} is active.`).waitFor()
  said('the network serves')
  for (const r of requests) {
    const body = r.postData() ?? ''
    assert.ok(!/PRIVATE KEY/.test(body), 'no private key in any request')
  }
  await see('heading', { name: 'bank', level: 1 }).waitFor()
  await page.getByText('Code for a client').waitFor()
  assert.deepEqual(await page.locator('main .panel h2').allInnerTexts(), ['To do', 'Connect'])
  await seen('overview')
  await goTo(page, 'Trust', k.enter)
  await page.getByText('Created in this browser', { exact: true }).waitFor()
  await page.getByText('Needs the approval of 2 of alice, bob, carol').waitFor()
  await page.getByText('The operator can read the private data.').waitFor()
  assert.doesNotMatch(await page.getByRole('main').innerText(), /\b(activation|succession|anchor|floor|pin(ned)?|digest|charter|[0-9a-f]{64})\b/i)
  await k.enter(page.getByText('Details for auditors'))
  await page.getByText(/of \d+ trusted nodes have a certificate signed by this identity/).waitFor()
  await seen('trust')

  // Without a dialog, each key has signed its two messages of activation, and no other.
  const unasked = requests.filter(r => r.headers()['content-type'] === 'application/cose').map(r => /state-digests\/\w+:(\w+)/.exec(r.url())?.[1])
  assert.deepEqual(unasked, ['update', 'ack', 'update', 'ack', 'update', 'ack'])
  await k.enter(see('navigation', { name: 'Sections' }).getByRole('link', { name: 'Members' }))
  await page.getByText('3 of 3 members are active').waitFor()
  await seen('members')
  said('three members are active')

  // An application, by vote.
  const bundle = text => JSON.stringify({
    metadata: { endpoints: { '/greet': { get: { js_module: 'greet.js', js_function: 'greet', authn_policies: ['no_auth'], mode: 'readonly', forwarding_required: 'never', openapi: {} },
      post: { js_module: 'greet.js', js_function: 'keep', authn_policies: ['no_auth'], mode: 'readwrite', forwarding_required: 'always', openapi: {} } } } },
    modules: [{ name: 'greet.js', module: `export function greet() { return { body: ${JSON.stringify(text)} } }\nexport function keep(r) { ccf.kv['public:kept'].set(ccf.strToBuf('k'), r.body.arrayBuffer()); return { body: 'kept' } }\n` }],
  })
  writeFileSync(join(work, 'one.json'), bundle('good day'))
  writeFileSync(join(work, 'two.json'), bundle('good night'))
  const deploy = async (file, voters) => {
    await k.press('Escape')
    await page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name: 'Application', exact: true }).waitFor()
    await k.enter(see('navigation', { name: 'Sections' }).getByRole('link', { name: 'Application', exact: true }))
    await page.getByLabel('Bundle', { exact: true }).setInputFiles(join(work, file))
    await see('heading', { name: 'Changes' }).waitFor()
    await seen(`deploy-${file}`)
    await k.enter(button('Propose this version'))
    await sign('alice')
    await see('heading', { name: 'Replace the application: 2 endpoints', level: 1 }).waitFor()
    await page.getByRole('img', { name: /Verified in this browser: the proposer signed this text/ }).waitFor()
    if (voters[0] === 'alice') await seen('proposal')
    for (const who of voters) {
      await k.enter(button('Accept'))
      if (who === 'alice') await seen('vote')
      await (who === 'alice' ? signElsewhere() : sign(who))
      await page.getByText(`The vote of ${who} is in the ledger`).waitFor()
    }
    await accepted()
  }
  await deploy('one.json', ['alice', 'bob'])
  await seen('accepted')
  said('the application is deployed')

  // Use it.
  await k.enter(see('navigation', { name: 'Sections' }).getByRole('link', { name: 'Overview' }))
  await page.getByText('Code for a client').waitFor()
  const app = await page.locator('dd .hash').first().textContent()
  if (shots) await picture(s, 'portal')
  const call = (method, path, body) => new Promise((ok, no) => {
    const r = httpsRequest(`${app}${path}`, { method, rejectUnauthorized: false, headers: { 'content-type': 'text/plain' } }, reply => {
      let text = ''
      reply.on('data', d => (text += d)).on('end', () => ok({ text, status: reply.statusCode, tx: reply.headers['x-ms-ccf-transaction-id'] }))
    })
    r.on('error', no)
    r.end(body)
  })
  assert.equal((await call('GET', '/app/greet')).text, 'good day')
  const { tx } = await call('POST', '/app/greet', 'hello')
  assert.match(tx, /^\d+\.\d+$/)

  // Its receipt, fetched and verified here, and then where nobody is asked.
  await page.goto(`${origin}/portal/networks/bank/ledger/${tx}`)
  await k.enter(dialog().getByRole('button', { name: 'Fetch and verify the receipt' }))
  await dialog().getByText(`Verified: transaction ${tx} of the pinned service`).waitFor()
  await seen('receipt')
  const [file] = await Promise.all([page.waitForEvent('download'), k.enter(dialog().getByRole('button', { name: 'Download receipt' }))])
  await file.saveAs(join(work, 'receipt.json'))
  await k.press('Escape')
  await page.goto(`${origin}/portal/verify`)
  await see('heading', { name: 'Verify a receipt' }).waitFor()
  await k.type(page.getByLabel('Receipt', { exact: true }), readFileSync(join(work, 'receipt.json'), 'utf8'))
  await k.choose(see('group', { name: 'Trust' }), /bank/)
  const before = requests.length
  await k.enter(button('Verify'))
  await see('heading', { name: 'Verified' }).waitFor()
  const asked = requests.slice(before).filter(r => !/\/portal\/assets\//.test(r.url()))
  assert.deepEqual(asked.map(r => r.url()), [], 'a verdict asks nobody')
  await seen('verified')
  await k.type(page.getByLabel('Receipt', { exact: true }), readFileSync(join(work, 'receipt.json'), 'utf8').replace(/"claims_digest":"../, '"claims_digest":"ff'))
  await k.enter(button('Verify'))
  await see('heading', { name: 'Not verified' }).waitFor()
  await seen('forged')
  said('receipts are verified')

  await page.goto(`${origin}/portal/networks/bank/ledger`)
  await k.enter(button('Verify the whole ledger'))
  await see('heading', { name: 'Intact' }).waitFor()
  await seen('ledger')
  said('the ledger is verified')

  await checkDiagrams(page, origin)
  said('the diagrams of the manual are shown')

  // A second version, and back.
  await page.goto(`${origin}/portal/networks/bank`) // the manual has no sections of a network
  await deploy('two.json', ['bob', 'carol'])
  assert.equal((await call('GET', '/app/greet')).text, 'good night')
  await k.enter(see('navigation', { name: 'Sections' }).getByRole('link', { name: 'Application', exact: true }))
  await k.enter(page.getByRole('button', { name: /^Roll back to/ }).last())
  await sign('carol')
  for (const who of ['alice', 'bob']) {
    await k.enter(button('Accept'))
    await sign(who)
    await page.getByText(`The vote of ${who} is in the ledger`).waitFor()
  }
  await accepted()
  assert.equal((await call('GET', '/app/greet')).text, 'good day')
  said('rolled back')

  for (const [name, path] of [['nodes', 'nodes'], ['proposals', 'proposals'], ['proposal-new', 'proposals/new'], ['access', 'access'], ['metrics', 'metrics'], ['incidents', 'incidents'], ['logs', 'logs'], ['upgrades', 'upgrades'], ['recovery', 'recovery'], ['settings', 'settings']]) {
    await page.goto(`${origin}/portal/networks/bank/${path}`)
    await see('heading', { level: 1 }).waitFor()
    await page.locator('.skeletons').first().waitFor({ state: 'detached' })
    if (name === 'metrics') await page.locator('main canvas').first().waitFor()
    await seen(name)
  }

  // A control plane that lies: another text for a proposal, another service
  // under the name. The page says so, and signs nothing.
  const reply = async (route, change) => {
    const r = await route.fetch()
    await route.fulfill({ response: r, body: change(await r.text()) }).catch(() => undefined) // the lies have ended meanwhile
  }
  await page.goto(`${origin}/portal/networks/bank/proposals`)
  const first = link(/^Replace the application: /).first()
  await first.waitFor()
  await page.route('**/actions?*', r => reply(r, t => t.replace('good day', 'good dag')))
  await k.enter(first)
  await page.getByText('the proposer signed a different text').waitFor()
  await seen('lying-proposal')
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  const other = readFileSync(join(import.meta.dirname, '../../internal/cli/testdata/service-1_cert.pem'), 'utf8')
  await page.route('**/portal/v1/networks/bank', r => reply(r, t => {
    const n = JSON.parse(t)
    n.status.serviceCertificate = other
    return JSON.stringify(n)
  }))
  await page.goto(`${origin}/portal/networks/bank/members`)
  await see('heading', { name: 'The identity of the service has changed' }).waitFor()
  assert.equal(await button('Add member').count(), 0, 'nothing can be done')
  await seen('lying-identity')
  await goTo(page, 'Recovery', k.enter)
  await see('heading', { name: 'Recovery', level: 1 }).waitFor()
  await see('heading', { name: 'The identity of the service has changed' }).waitFor()
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  said('lies are found out')

  // Files that are dropped: CCF's own ledger, and the same with one bit changed.
  const ledger = join(import.meta.dirname, '../../internal/store/check/testdata/ledger')
  await page.goto(`${origin}/portal/verify/ledger`)
  const files = readdirSync(ledger).filter(f => f.startsWith('ledger_')).map(name => ({ name, mimeType: '', buffer: readFileSync(join(ledger, name)) }))
  await page.getByLabel('Files or a directory, dropped or chosen').setInputFiles(files)
  await k.enter(button('Verify'))
  await see('heading', { name: 'Consistent, but of an unknown service' }).waitFor()
  await seen('dropped')
  files[3].buffer[Math.floor(files[3].buffer.length / 2)] ^= 1
  await page.getByLabel('Files or a directory, dropped or chosen').setInputFiles(files)
  await k.enter(button('Verify'))
  await see('heading', { name: 'Not verified' }).waitFor()
  await page.getByText(files[3].name, { exact: false }).first().waitFor()
  await seen('damaged')

  // The page that needs no server.
  const alone = await open(browser, 'file:///')
  writeFileSync(join(work, 'verify.html'), await (await page.request.get(`${origin}/portal/verify.html`)).body())
  await alone.page.goto(`file://${join(work, 'verify.html')}`)
  await alone.page.getByLabel('Receipt', { exact: true }).fill(readFileSync(join(work, 'receipt.json'), 'utf8'))
  await alone.page.getByLabel('Service certificate').fill(await page.evaluate(async () => {
    const r = await fetch('/portal/v1/networks/bank', { headers: { 'X-Synod-Session': localStorage.getItem('session') } })
    return (await r.json()).status.serviceCertificate
  }))
  await alone.page.getByRole('button', { name: 'Verify', exact: true }).click()
  await alone.page.getByRole('heading', { name: 'Verified', exact: true }).waitFor()
  await check(alone, 'verify.html')
  await alone.context.close()
  said('files are verified, with and without a server')

  // A node is replaced.
  await page.goto(`${origin}/portal/networks/bank/nodes`)
  await k.enter(page.getByRole('row', { name: /Follower/ }).first().getByRole('button', { name: 'Replace' }))
  await k.enter(dialog().getByRole('button', { name: 'Replace node' }))
  await page.waitForURL(/\/operations\//)
  await page.getByText('Succeeded', { exact: true }).waitFor()
  said('a node is replaced')

  // A backup, and a restore of it.
  await page.goto(`${origin}/portal/networks/bank/backups`)
  await k.enter(button('Back up now'))
  await k.enter(dialog().getByRole('button', { name: 'Back up now' }))
  await page.waitForURL(/\/operations\//)
  await page.getByText('Succeeded', { exact: true }).waitFor()
  await seen('operation') // its message has a fingerprint, which is wider than a phone
  said('backed up')
  await page.goto(`${origin}/portal/networks/bank/backups`)
  await see('cell', { name: /^bank-/ }).first().waitFor() // the schedule may have made one too
  await seen('backups')
  await k.enter(button('Restore').first())
  await k.type(page.getByLabel('Name of the new network', { exact: true }), 'bank-again')
  await k.enter(dialog().getByRole('button', { name: 'Restore to a new network' }))
  await page.waitForURL(/\/operations\//)
  await dialog().getByText('Details for auditors', { exact: true }).waitFor() // the restore leads on to the proposal
  await k.enter(dialog().getByRole('button', { name: 'Cancel' }))
  await see('heading', { name: 'Recovery', level: 1 }).waitFor()
  said('restored under another name')

  // It waits for votes, and then for shares, which this browser can decrypt. Each page leads to
  // the next step: from the operation on, nobody types an address.
  await page.getByText('Waiting for: alice, bob, carol').waitFor()
  await seen('recovery-waits')
  await k.enter(button('Propose to open the service'))
  await sign('alice', 'Propose and accept')
  await dialog().waitFor({ state: 'detached' })
  // The next member is led to the same proposal.
  await page.getByText('Waiting for: bob, carol').waitFor()
  assert.equal(await button('Propose to open the service').count(), 0, 'it is proposed already')
  await seen('recovery-votes')
  await k.enter(link('Review and vote'))
  await see('heading', { name: 'Open the service', level: 1 }).waitFor()
  await page.getByRole('list', { name: 'Votes' }).getByRole('listitem').filter({ hasText: 'alice key here' }).getByText('For', { exact: true }).waitFor()
  await k.enter(button('Accept'))
  await sign('bob')
  // The browser may have seen a root after the backup, which is a loss if the new node has also changed a table.
  const reachShare = async () => {
    const ready = dialog().getByText('These nodes are virtual: their operator can read your share')
    const consent = dialog().getByLabel(/^I (have discussed these warnings with other members|accept the loss of \d+ transaction)/)
    await ready.or(consent).waitFor()
    if (await ready.count()) return
    await k.space(consent)
    await k.enter(dialog().getByRole('button', { name: 'Check', exact: true }))
    await ready.waitFor()
  }
  await reachShare() // the deciding vote leads on to the share
  await k.enter(dialog().getByRole('button', { name: 'Cancel' }))
  await page.getByText('2 more recovery shares are needed').waitFor()
  // A control plane that puts a key of its own in the place of the nodes' gets nothing.
  await page.route('**/node/recovery/share_key', async route => {
    const r = await route.fetch()
    const offer = await r.json()
    await route.fulfill({ response: r, json: { ...offer, key: offer.key.replace(/^...../, 'BAAAA') } })
  })
  // The page offers the first share that is missing. Members are in the order of their IDs, which are random.
  const submit = page.getByRole('button', { name: /^Submit the share of / })
  await k.enter(submit)
  await dialog().getByText('the key was not signed by the node that offers it').waitFor()
  await k.enter(dialog().getByRole('button', { name: 'Cancel' }))
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  // Nor does one that offers a share of another network, also if it removes the node's signature.
  const ofNode = path =>
    page.evaluate(async ([url, session]) => (await fetch(url, { headers: { 'X-Synod-Session': session } })).json(), [
      `/portal/v1/networks/bank-again/node/any/${path}?api-version=2024-07-01`,
      requests.map(r => r.headers()['x-synod-session']).findLast(Boolean),
    ])
  const holders = (await ofNode('gov/service/members')).value
  await page.route('**/gov/recovery/encrypted-shares/*', route => {
    const key = holders.find(m => route.request().url().includes(m.memberId)).publicEncryptionKey
    const marked = Buffer.concat([Buffer.alloc(40, 1), Buffer.from('SNP1')])
    return route.fulfill({ json: { encryptedShare: publicEncrypt({ key, oaepHash: 'sha256', oaepLabel: Buffer.from('synod:bound-recovery-share') }, marked).toString('base64') } })
  })
  await k.enter(submit)
  await dialog().getByText('could be one of another network').waitFor()
  await k.enter(dialog().getByRole('button', { name: 'Cancel' }))
  await page.route('**/node/recovery/share_key', async route => {
    const r = await route.fetch()
    await route.fulfill({ response: r, json: { ...(await r.json()), shares_signature: undefined } })
  })
  await k.enter(submit)
  await dialog().getByText('The nodes have not signed that this share is theirs').waitFor()
  await k.enter(dialog().getByRole('button', { name: 'Cancel' }))
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  // Nor does a node whose ledger was cut before a change of members, until the member has accepted that.
  await page.route('**/node/founding?earlier=true', async route => {
    const r = await route.fetch()
    const shown = await r.json()
    const founded = JSON.parse(Buffer.from(shown.current.statement, 'base64'))
    founded.previous.last = '2.2'
    founded.tables.members = '0'.repeat(64)
    shown.current.statement = Buffer.from(JSON.stringify(founded)).toString('base64')
    await route.fulfill({ response: r, json: shown })
  })
  await k.enter(submit)
  await dialog().getByText(/^At least \d+ transactions are lost/).waitFor()
  await k.enter(dialog().getByText('Which transactions'))
  await dialog().getByText('The ledger that ends at 2.2 lacks').first().waitFor()
  await seen('share-check')
  await reachShare()
  await k.enter(dialog().getByRole('button', { name: 'Cancel' }))
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  for (const left of [2, 1]) {
    await page.getByText(left === 2 ? '2 more recovery shares are needed' : 'One more recovery share is needed').waitFor()
    await k.enter(submit)
    await reachShare()
    await dialog().getByText('You use this encryption key in another network too: bank.').waitFor()
    if (left === 2) await seen('share')
    await k.enter(dialog().getByRole('button', { name: 'Sign and send' }))
    await dialog().waitFor({ state: 'detached' })
  }
  const shares = requests.filter(r => /:recover\?/.test(r.url())).map(r => r.postDataBuffer().toString('latin1'))
  assert.equal(shares.length, 2)
  for (const body of shares) assert.ok(body.includes('{"encryptedShare":"') && !body.includes('"share"'), 'a share passes the control plane encrypted only')
  await page.getByText('The service is open. Nothing to do.').waitFor()
  await seen('recovered')
  said('two shares have recovered it')

  await page.goto(`${origin}/portal/activity`)
  await see('heading', { name: 'Activity' }).waitFor()
  await see('cell', { name: 'Create or change network' }).first().waitFor()
  await see('cell', { name: 'Submit a recovery share' }).first().waitFor()
  await seen('activity')
  await page.goto(`${origin}/portal/keys`)
  await see('heading', { name: 'Keys', level: 1 }).waitFor()
  await seen('keys')

  // Who signs out takes the session along: a copy of the cookie is worth nothing.
  const copies = await s.context.cookies()
  const summary = async () => (await page.request.get(`${origin}/portal/v1/summary`, { headers: { 'X-Synod-Session': key } })).status()
  const key = await page.evaluate(() => localStorage.getItem('session'))
  assert.equal(await summary(), 200)
  assert.equal((await page.request.get(`${origin}/portal/v1/summary`)).status(), 401, 'a cookie without its key')
  await page.goto(`${origin}/portal/settings`)
  await k.enter(button('Sign out'))
  await page.waitForURL(`${origin}/portal/`)
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  assert.deepEqual(s.faults(), [])
  await s.context.addCookies(copies)
  assert.equal(await summary(), 401)
  said(`done, ${k.count()} keys beyond text`)
} catch (e) {
  console.error(`at ${page.url()}`)
  console.error(s.faults().join('\n'))
  console.error((await page.locator('main, [role=dialog]').allInnerTexts().catch(() => [])).join('\n---\n').slice(0, 3000))
  if (process.env.SHOTS) await page.screenshot({ path: join(process.env.SHOTS, 'failed.png') })
  throw e
} finally {
  await browser.close()
}
