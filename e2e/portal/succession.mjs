// The operator alone restores a backup, and opens the service. Browsers follow only once a majority has signed, and
// not if they have seen what was lost. owners.mjs has the arguments.
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { file, manage, owner, path, reach, story, synod } from './owners.mjs'

const leave = who => who.page.goto('about:blank')
const hasFile = who => who.sees('Needs the approval of 2 of alice, bob, carol')

function propose(at, action, ...args) {
  writeFileSync(path('proposal.json'), JSON.stringify({ actions: [action] }))
  return /[0-9a-f]{64}/.exec(synod('proposal', 'create', 'proposal.json', '--as', 'bob', ...args, ...at))[0]
}

// found: nobody has an encryption key, so the operator holds the only share. Alice gets the command line's charter.
async function found(alice) {
  for (const name of ['alice', 'bob', 'carol']) synod('member', 'keygen', '--name', name, '--enc-key=false')
  const founders = ['alice', 'bob'].flatMap(n => ['--members', `{certificate:${n}_cert.pem,identifier:${n}}`])
  manage('network', 'create', 'bank', '--node-count', '1', '--app-type', 'sample', '--charter-out', 'charter.json', '--allow-operator-share', ...founders)
  const at = reach('old_cert.pem')
  synod('member', 'activate', '--as', 'bob', ...at)
  await alice.visit('/members')
  await alice.sees('1 of 2 members are active. A majority is 2.')
  await alice.importKey(['alice_cert.pem', 'alice_privk.pem'])
  await alice.join(path('charter.json'))
  return at
}

// storePin runs in the page. It stores a pin as releases up to 0.3.0 did.
const storePin = pin => new Promise(done => {
  indexedDB.open('synod', 1).onsuccess = e => {
    const change = e.target.result.transaction('pins', 'readwrite')
    change.objectStore('pins').put(pin)
    change.oncomplete = () => done()
  }
})

// keepFile: an old pin gets its trust file from a node, whichever members the server reports.
async function keepFile(client) {
  const certificate = file('old_cert.pem')
  const spki = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' })
  const key = Buffer.from(await crypto.subtle.digest('SHA-256', spki)).toString('hex')
  await client.go('Keys')
  await client.sees('No known networks')
  await client.page.evaluate(storePin, { network: 'bank', key, certificate, how: 'by you', at: 1 })
  const value = [{ memberId: key, status: 'Active', certificate: file('carol_cert.pem') }]
  await client.page.route('**/gov/service/members?*', route => route.fulfill({ json: { value } }))
  await client.visit('/trust')
  await client.sees('2 of alice, bob')
  await client.save('Download trust.json', 'trust.json')
  await leave(client)
  await client.page.unrouteAll()
}

// addCarol: Alice's vote signs the new members. Bob's own ballot does not, so the change stays unproven until he signs.
async function addCarol(alice, at) {
  const id = propose(at, { name: 'set_member', args: { cert: file('carol_cert.pem') } })
  writeFileSync(path('ballot.js'), 'export function vote(proposal) { return proposal.length > 0 }')
  synod('proposal', 'vote', id, '--ballot', 'ballot.js', '--as', 'bob', ...at)
  await alice.visit(`/proposals/${id}`)
  await alice.vote()
  assert.match(alice.signed().slice(-2).join(' '), /successions:submit.*ballots/)
  await alice.go('Members')
  await alice.sees('2 of 3 members are active. A majority is 2.')
  await alice.importKey(['bob_cert.pem', 'bob_privk.pem'])
  await alice.go('Trust')
  await alice.sees('The trust file is older than the last change of members')
  await alice.kept('outdated')
  for (const name of ['alice', 'bob']) {
    await alice.button('Review the members').click()
    await alice.sees('Added: carol. Removed: nobody.')
    await alice.kept('review-members')
    await alice.confirm(`Sign as ${name}_cert`)
  }
  await alice.sees('2 of alice, bob, carol')
  await alice.sees('Earlier copies are outdated')
  await leave(alice) // an open page would note the activation
  synod('member', 'activate', '--as', 'carol', ...at)
}

await story(async () => {
  const [alice, client, witness] = [await owner('alice'), await owner('client'), await owner('witness')]
  const old = await found(alice)
  await keepFile(client)
  await addCarol(alice, old)
  manage('backup', 'create', 'bank')
  const [{ share }] = JSON.parse(manage('backup', 'list', 'bank', '-o', 'json'))
  propose(old, { name: 'trigger_snapshot' })
  await witness.visit('/trust')
  await hasFile(witness)
  await leave(witness)
  manage('backup', 'restore', 'bank', share, '--in-place')
  const at = reach('new_cert.pem')

  await client.visit('/members')
  await client.sees('The recovery has 0 of the 2 signatures that it needs.')
  await client.sees('Not signed yet: alice, bob, carol.')
  await client.seen('unsigned')
  await alice.visit('/recovery')
  await alice.button('Approve as alice_cert').waitFor()
  await alice.seen('succession')
  await alice.button('Approve as alice_cert').click() // Carol has joined since Alice's vote, which among virtual nodes is no doubt
  await client.sees('Not signed yet: bob, carol.')
  assert.equal(await client.button('Add member').count(), 0, 'one signature is not enough')

  // Carol is not in the client's file. Her signature counts because its members have signed her in.
  synod('trust', 'sign', '--as', 'carol', '--previous-identity', 'old_cert.pem', '--accept-loss', '100', ...at)
  await client.button('Add member').waitFor()
  await client.go('Trust')
  await hasFile(client)
  await client.kept('followed')
  synod('identity', 'verify', at[1], '--policy', 'trust.json', '--allow-virtual')
  await alice.sees('The service is open. Nothing to do.')

  await witness.visit('/members')
  await witness.sees('The recovery has lost transactions that you have seen.')
  assert.equal(await witness.button('Add member').count(), 0, 'signatures accept no loss for others')
  await witness.kept('lost-history')
  synod('trust', 'write', '--out', 'from-cli.json', ...at)
  await witness.link('Go to the recovery').click()
  await witness.page.getByText('Confirm the new identity yourself').click()
  await witness.page.getByLabel('Or a trust file from a member').setInputFiles(path('from-cli.json'))
  await witness.go('Trust')
  await hasFile(witness)
})
