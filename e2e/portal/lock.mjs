// The lock of members' keys: a stolen laptop, a key of an earlier release, and passkeys. owners.mjs has the arguments.
import assert from 'node:assert/strict'
import { X509Certificate, createPrivateKey } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { file, origin, owner, path, story, synod } from './owners.mjs'
import { PASSPHRASE, choosePassphrase } from './passphrase.mjs'

const NEXT = 'battery staple'
const named = origin.replace('127.0.0.1', 'localhost')
const passphraseField = who => who.page.locator('form[data-unlock] input').last()
const isUnlocked = (who, page) => who.button('Lock now', page).waitFor()
const isLocked = (who, page) => who.button('Lock now', page).waitFor({ state: 'detached' })
const keysIn = (name, passphrase) => file(name).match(/-+BEGIN ENCRYPTED[^-]+-+[^-]+-+[^-]+-+/g).map(key => createPrivateKey({ key, passphrase }))

async function enter(who, passphrase) {
  await passphraseField(who).fill(passphrase)
  await passphraseField(who).press('Enter')
}

// readStorage runs in the page. It returns all that the origin has stored as one text, with bytes in hex.
async function readStorage() {
  const done = request => new Promise(ok => { request.onsuccess = () => ok(request.result) })
  const all = [{ ...localStorage }, { ...sessionStorage }]
  for (const { name } of await indexedDB.databases()) {
    const db = await done(indexedDB.open(name))
    for (const store of db.objectStoreNames) all.push(await done(db.transaction(store).objectStore(store).getAll()))
  }
  return JSON.stringify(all, (_, v) => {
    if (v instanceof CryptoKey) return 'CryptoKey'
    const isBytes = v instanceof Uint8Array || v instanceof ArrayBuffer
    return isBytes ? Array.from(new Uint8Array(v), b => b.toString(16).padStart(2, '0')).join('') : v
  })
}

async function storesNoUsableKey(who) {
  const stored = await who.page.evaluate(readStorage)
  assert.match(stored, /"rounds":600000/)
  const forms = keysIn('alice-key.pem', PASSPHRASE).flatMap(key => {
    const { d } = key.export({ format: 'jwk' })
    return [d, Buffer.from(d, 'base64url').toString('hex'), key.export({ type: 'pkcs8', format: 'der' }).toString('base64')]
  })
  for (const secret of ['CryptoKey', 'PRIVATE KEY', PASSPHRASE, NEXT, ...forms]) assert.ok(!stored.includes(secret), `the browser stores ${secret}`)
}

// found creates a key without a file, which is locked before it can activate its member. The file is saved later.
async function found(alice) {
  const { page } = alice
  await alice.link('Create network').first().click()
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await page.getByLabel('Your name').fill('alice')
  await page.getByLabel('No file').check()
  assert.ok(await alice.button('Create network').isDisabled(), 'a key without a file needs a passphrase too')
  await choosePassphrase(page)
  await alice.kept('lock-wizard')
  await page.route('**/gov/service/members?*', route => route.fulfill({ json: { value: [] } })) // holds up the activation
  await alice.button('Create network').click()
  await page.waitForURL(/\/operations\//)
  await alice.button('Lock now').click()
  await page.unrouteAll({ behavior: 'wait' })
  await page.getByText('Unlock it to join').waitFor()
  assert.deepEqual([await alice.dialog.count(), alice.signed()], [0, []], 'work in the background neither asks nor signs')
  await alice.seen('lock-waits')
  await enter(alice, PASSPHRASE)
  await alice.activated()
  await alice.pinned('bank', pin => pin.trustFile) // the service is open

  await alice.go('Keys')
  await alice.sees('The only copy')
  await alice.button('Manage alice').click()
  await alice.sees('Browsers allow no passkeys on an IP address')
  assert.equal(await alice.link(new URL(named).host, alice.dialog).getAttribute('href'), `${named}/portal/keys`)
  await alice.kept('lock-ip-address')
  await alice.button('Save key file', alice.dialog).click()
  await page.getByLabel('Current passphrase').fill('a guess')
  await alice.button('Save key file', alice.dialog).click()
  await alice.sees('Wrong passphrase') // although the key is unlocked
  await page.getByLabel('Current passphrase').fill(PASSPHRASE)
  await alice.save('Save key file', 'alice-key.pem')
  await alice.confirm('Close')
  await alice.sees('Exported')
  await alice.kept('lock-keys')
  await storesNoUsableKey(alice)
}

// proposing opens the dialog that signs a proposal, in a page that is loaded anew.
async function proposing(who) {
  await who.visit('/proposals/new?action=trigger_snapshot')
  await who.button('Propose').click()
  await who.button('Propose and accept', who.dialog).click({ trial: true })
}

// pressesHold: the preview of a proposal arrives while its button is pressed, and moves it.
async function pressesHold(who) {
  const { mouse } = who.page
  const button = who.button('Propose')
  await who.visit('/proposals/new?action=trigger_snapshot')
  await who.sees('A snapshot is taken')
  await button.hover()
  await mouse.down()
  await mouse.move(0, 0)
  await mouse.up() // beside the button, so no dialog may cover it now
  await button.hover()
  await mouse.down()
  await button.evaluate(b => b.style.setProperty('margin-top', '100px'))
  await mouse.up()
  await who.dialog.waitFor()
}

async function thiefCannotSign(thief) {
  const before = thief.signed().length
  await proposing(thief)
  await enter(thief, 'a guess')
  await thief.sees('Wrong passphrase')
  await thief.kept('lock-sign')
  await thief.button('Propose and accept').click()
  await thief.button('Leave the dialog', thief.page.getByRole('dialog', { name: 'Unlock the key of alice' })).click()
  await thief.sees('The key of alice is locked')
  assert.equal(thief.signed().length, before)
}

// thiefCannotDecrypt: the laptop is stolen between alice's vote to open a restored network and her share.
async function thiefCannotDecrypt(who) {
  await who.visit('/backups')
  await who.button('Back up now').first().click()
  await who.button('Back up now', who.dialog).click()
  await who.link('Open bank').waitFor()
  await who.visit('/backups')
  await who.button('Restore').first().click()
  await who.button('Restore to a new network', who.dialog).click()
  await who.button('Propose and accept').click({ trial: true })
  assert.match(await who.dialog.textContent(), /pinned for another network: bank/)
  await enter(who, PASSPHRASE)
  await who.page.getByText(/more recovery shares? (is|are) needed/).first().waitFor()
  await who.open(`${origin}/portal/networks/bank-restored/recovery`)
  const before = who.signed().length
  await who.button('Submit the share of alice').click()
  await enter(who, 'a guess')
  await who.sees('Wrong passphrase')
  await who.kept('lock-share')
  assert.deepEqual([await who.button('Sign and send').count(), who.signed().length], [0, before])
  await enter(who, PASSPHRASE)
  await who.sees('in another network too: bank')
  await who.sign()
  await storesNoUsableKey(who)
}

// storeOldKey runs in the page. It stores a key as releases up to 0.3.0 did, for a member and for a user.
async function storeOldKey({ keys: [signing, decryption], ...rest }) {
  const signer = await crypto.subtle.importKey('jwk', signing, { name: 'ECDSA', namedCurve: 'P-384' }, false, ['sign'])
  const decrypter = await crypto.subtle.importKey('jwk', decryption, { name: 'RSA-OAEP', hash: 'SHA-256' }, false, ['decrypt'])
  const key = { ...rest, network: 'bank', label: 'alice', signer, decrypter, exported: true, madeAt: 1 }
  await new Promise(done => {
    indexedDB.open('synod', 1).onsuccess = e => {
      const change = e.target.result.transaction(['keys', 'drafts'], 'readwrite')
      change.objectStore('keys').put(key)
      change.objectStore('drafts').put([key], 'users of bank')
      change.oncomplete = done
    }
  })
}

// failNextWrite runs in the page, and does what a full disk does.
function failNextWrite() {
  const { put } = IDBObjectStore.prototype
  IDBObjectStore.prototype.put = function (...args) {
    const request = put.apply(this, args)
    if (this.name !== 'keys') return request
    IDBObjectStore.prototype.put = put
    request.addEventListener('success', () => this.transaction.abort())
    return request
  }
}

async function oldKey(alice) {
  const { page, dialog } = alice
  const certificate = new X509Certificate(file('alice-key.pem'))
  await page.evaluate(storeOldKey, {
    memberId: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
    certificate: certificate.toString(),
    keys: keysIn('alice-key.pem', PASSPHRASE).map(key => key.export({ format: 'jwk' })),
  })
  await proposing(alice)
  await alice.sign('Propose and accept')
  await alice.go('Overview')
  await alice.button('Lock this key').click()
  assert.match(await alice.link('Replace key', dialog).getAttribute('href'), /bank\/members/)
  await alice.seen('lock-old-key')
  synod('member', 'keygen', '--name', 'other')
  writeFileSync(path('half.pem'), file('alice-key.pem').split('-----BEGIN PUBLIC')[0])
  await page.evaluate(failNextWrite)
  for (const [files, passphrase, refusal] of [
    [['alice-key.pem'], 'a guess', 'Wrong passphrase'],
    [['other_cert.pem', 'other_privk.pem'], PASSPHRASE, 'the file of another member'],
    [['half.pem'], PASSPHRASE, 'an encryption key that the file lacks'],
    [['alice-key.pem'], PASSPHRASE, 'Cannot store data'],
  ]) {
    await dialog.getByLabel('Key file').setInputFiles(files.map(path))
    await dialog.getByLabel('Passphrase').fill(passphrase)
    await alice.button('Lock key').click()
    await alice.sees(refusal)
    assert.equal((await page.evaluate(readStorage)).match(/CryptoKey/g).length, 4, `the old keys after “${refusal}”`)
  }
  await alice.confirm('Lock key')
  await storesNoUsableKey(alice)
}

// thiefCannotSignIn begins with an unlocked key. A second tab does not get it, and signing out there locks it.
async function thiefCannotSignIn(who) {
  who.expected.push(/status of 401/)
  await who.go('Keys')
  const tab = await who.context.newPage()
  await tab.goto(`${origin}/portal/networks`)
  await who.button(/^Signed in as/, tab).click()
  await isLocked(who, tab)
  await isUnlocked(who)
  await tab.getByRole('menuitem', { name: 'Sign out' }).click()
  await isLocked(who)
  await who.button('Sign in as alice', tab).waitFor()
  await tab.close()
  await who.open(`${origin}/portal/`)
  const before = who.requests.length
  await who.button('Sign in as alice').click()
  await enter(who, 'a guess')
  await who.sees('Wrong passphrase')
  assert.deepEqual(who.requests.slice(before).filter(r => r.method() === 'POST').map(r => r.url()), [])
  await enter(who, PASSPHRASE)
  await who.link('bank').first().waitFor()
  await isUnlocked(who)
  await who.page.evaluate(() => { // the laptop has slept
    const { now } = Date
    Date.now = () => now() + 15 * 60e3
  })
  await isLocked(who)
}

// passkeys follows the advice for an IP address: the key file goes to the same server under a name.
async function passkeys(alice) {
  const { page, dialog } = alice
  alice.expected.push(new RegExp(`^request to ${named}/`))
  await alice.open(`${named}/portal/keys`)
  await alice.importKey(['alice-key.pem'])
  const cdp = await alice.context.newCDPSession(page)
  await cdp.send('WebAuthn.enable')
  const options = { protocol: 'ctap2', ctap2Version: 'ctap2_1', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true }
  const plugIn = hasPrf => cdp.send('WebAuthn.addVirtualAuthenticator', { options: { ...options, hasPrf } })
  const withoutPRF = await plugIn(false)
  await alice.button('Manage alice').click()
  await alice.button('Add a passkey').click()
  await page.getByLabel('Current passphrase').fill(PASSPHRASE)
  await alice.button('Add passkey').click()
  await alice.sees('lacks the PRF extension')
  assert.match(await page.evaluate(readStorage), /"passkeys":\[\]/)
  await cdp.send('WebAuthn.removeVirtualAuthenticator', withoutPRF)
  const device = await plugIn(true)
  await alice.button('Add passkey').click()
  await alice.button('Remove Passkey 1').waitFor()
  await alice.seen('lock-manage')

  // The passphrase is forgotten, and the passkey sets another.
  await alice.button('Change passphrase').click()
  for (const label of ['New passphrase', 'Repeat the passphrase']) await dialog.getByLabel(label).fill(NEXT)
  await alice.kept('lock-change')
  await alice.button('Change passphrase').click()
  await alice.sees('The passphrase is changed')
  await storesNoUsableKey(alice)

  await alice.open(`${named}/portal/`)
  await alice.button('Sign in as alice').click()
  await enter(alice, PASSPHRASE)
  await alice.sees('Wrong passphrase')
  await alice.kept('lock-unlock')
  await cdp.send('WebAuthn.setResponseOverrideBits', { ...device, isBadUV: true })
  await alice.button('Use a passkey').click()
  await alice.sees('it has not verified you')
  await cdp.send('WebAuthn.setResponseOverrideBits', device)
  await alice.button('Use a passkey').click()
  await alice.link('bank').first().waitFor()

  await alice.open(`${named}/portal/networks/bank/proposals/new?action=trigger_snapshot`)
  await alice.button('Propose').click()
  await alice.confirm('Propose and accept')

  const before = alice.signed().length
  await cdp.send('WebAuthn.setUserVerified', { ...device, isUserVerified: false })
  await alice.open(`${named}/portal/networks/bank/proposals/new?action=trigger_snapshot`)
  await alice.button('Propose').click()
  await alice.button('Propose and accept').click()
  await alice.sees('could not verify you')
  assert.equal(alice.signed().length, before)

  // The passkey is lost, and the passphrase removes it.
  await cdp.send('WebAuthn.removeVirtualAuthenticator', device)
  await alice.open(`${named}/portal/keys`)
  await alice.button('Manage alice').click()
  await alice.button('Remove Passkey 1').click()
  await page.getByLabel('Current passphrase').fill(NEXT)
  await alice.button('Remove passkey').click()
  await alice.button('Add a passkey').waitFor()
  assert.match(await page.evaluate(readStorage), /"passkeys":\[\]/)
}

await story(async () => {
  const laptop = await owner('alice', { typesPassphrase: false })
  for (const part of [found, pressesHold, thiefCannotSign, thiefCannotDecrypt, oldKey, thiefCannotSignIn, passkeys]) await part(laptop)
  for (const r of laptop.requests) assert.doesNotMatch(r.url() + r.postData(), /correct.{1,3}horse|battery.{1,3}staple|PRIVATE KEY/)
})
