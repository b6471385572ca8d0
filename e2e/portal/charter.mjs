// The server founds the wizard's network with its own encryption key for the founder. owners.mjs has the arguments.
import assert from 'node:assert/strict'
import { file, owner, path, reach, story, synod } from './owners.mjs'
import { pressToSign } from './passphrase.mjs'

const passphrase = 'correct horse'
const difference = /Difference in encryption key: for .*alice.*, the service has \w+, but this browser has \w+/

// found returns the founder's true encryption key. An example has to be in the charter with its exact bytes.
async function found(alice) {
  let own
  await alice.page.route(/managedCCFs\/bank\?/, route => {
    const body = route.request().postDataJSON()
    const [founder] = body.properties.memberIdentityCertificates
    own = founder.encryptionkey
    founder.encryptionkey = file('host_enc_pubk.pem')
    return route.continue({ postData: JSON.stringify(body) })
  })
  await alice.link('Create network').first().click()
  await alice.page.getByRole('radio', { name: /^Four.eyes/i }).check()
  await alice.page.getByLabel('Name', { exact: true }).fill('bank')
  await alice.page.getByRole('radiogroup', { name: 'Nodes' }).getByText('1', { exact: true }).click()
  await alice.page.getByLabel('Your name').fill('alice')
  for (const label of ['Passphrase of your key file', 'Repeat the passphrase']) await alice.page.getByLabel(label).fill(passphrase)
  await alice.save('Create network', 'alice.pem')
  await alice.sees('alice cannot join.')
  return own
}

async function dialogRefuses(who, verdict) {
  await who.button('Join as alice').click()
  for (const text of [verdict, difference]) await who.dialog.getByText(text).waitFor()
  assert.ok(await who.button('Join').isDisabled())
  await who.seen(`refused-${who.name}`)
  await who.button('Sign elsewhere').click()
  await who.dialog.getByText('Details for auditors', { exact: true }).waitFor()
  assert.ok(await who.button('Sign and send').isDisabled())
  await who.button('Cancel').click()
  assert.deepEqual(who.signed(), [])
}

await story(async () => {
  synod('member', 'keygen', '--name', 'host', '--enc-key')
  const alice = await owner('founder')
  const own = await found(alice)
  await alice.sees(difference)
  assert.doesNotMatch(await alice.page.getByRole('main').innerText(), /Difference in (constitution|application)/)
  await alice.kept('swapped-key')
  await alice.go('Members')
  await dialogRefuses(alice, 'The service was not founded as the charter says.')

  await alice.save('Download the file for other founders', 'charter.json')
  assert.equal(JSON.parse(file('charter.json')).members[0].encryption_key, own)
  assert.throws(() => synod('charter', 'check', path('charter.json'), ...reach('service_cert.pem')), e => /encryption key: the key of .*alice/.test(e.stdout + e.stderr))

  const elsewhere = await owner('without-charter')
  await elsewhere.visit('/members')
  await elsewhere.importKey(['alice.pem'], passphrase)
  await dialogRefuses(elsewhere, 'The service does not have your keys.')

  // Before the opening, the server relays the responses, and can hide the swap. Afterwards, a node shows it.
  const quoted = pem => JSON.stringify(pem).slice(1, -1)
  await elsewhere.page.route('**/gov/service/members?*', async route => {
    try {
      const response = await route.fetch()
      await route.fulfill({ response, body: (await response.text()).replace(quoted(file('host_enc_pubk.pem')), quoted(own)) })
    } catch {} // the test has ended meanwhile
  })
  await elsewhere.button('Join as alice').click()
  await elsewhere.dialog.getByText('What this rests on').first().click()
  await elsewhere.sees('The managed service has relayed the node’s responses')
  assert.match(await elsewhere.dialog.locator('.comparison').innerText(), /can open the private data.*alice alone/s)
  await elsewhere.kept('without-charter')
  await pressToSign(elsewhere.button('Join'))
  await elsewhere.sees('No node confirms')
  await elsewhere.sees(difference)
})
