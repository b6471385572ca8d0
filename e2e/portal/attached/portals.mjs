// Each party gets to its own portal in another way.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { filesUrl, parties, urls } from './parties.mjs'
import { BEFORE_FIRST_LOOK, arrive, bringKey, host, importKey, sections } from './people.mjs'

// Alice attaches her server with the form, and reads the ledger's files.
export async function byForm() {
  const party = parties.alice
  const server = await party.serve(`synod server --listen ${party.ip}:8400 --public-url https://${host}:8400`)
  const alice = await arrive('alice', party, server.portal)
  const { dialog } = alice
  await alice.button('Attach a service').click()
  await dialog.getByLabel('Name', { exact: true }).fill('bank')
  await dialog.getByLabel('Addresses of nodes').fill(filesUrl) // no other machine reaches this address
  await dialog.getByLabel('Address for ledger files').fill(filesUrl)
  await dialog.getByLabel('Trust file').setInputFiles(party.path('alice_party.json'))
  alice.expected.push(/status of 400 .*\/attach/)
  await alice.button('Attach', dialog).click()
  await dialog.getByText('This is no trust file').waitFor()
  await alice.seen('attached-form')
  await dialog.getByLabel('Trust file').setInputFiles(party.path('trust.json'))
  await alice.button('Attach', dialog).click()
  await alice.sees('3 of 3 ready')

  await alice.link('Import').click()
  await alice.page.getByLabel('Trust file from a member').setInputFiles(party.path('trust.json'))
  await alice.pinned('bank', pin => pin.how === 'by you')
  await bringKey(alice, party)
  await alice.go('Nodes')
  for (const seat of Object.keys(parties)) await alice.row(`Seat ${seat}`).getByText('Healthy').waitFor()
  assert.equal(await alice.button(/^(Replace|Scale)$/).count(), 0)
  await alice.shown('nodes')
}

// Bob's administrator attaches their server without ledger files, and invites him to sign in with his member's key.
export async function byInvitation() {
  const party = parties.bob
  await party.serve('synod server')
  await party.run(`synod network attach bank --policy trust.json --url ${urls}`)
  const { link } = JSON.parse(await party.run('synod network invite bank bob -o json'))
  const bob = await arrive('bob', party, link)
  await bob.button('Import the key file').click()
  await importKey(bob, party)
  await bob.sees('3 of 3 members are active.')
  assert.deepEqual(await sections(bob), ['Overview', 'Application', 'Proposals', 'Members', 'Trust', 'Monitoring', 'Recovery', 'Settings'])
}

const statusOf = async (url, ...headers) => Number(await parties.carol.run(`curl -sS -o /dev/null -w '%{http_code}' ${headers.map(h => `-H '${h}'`).join(' ')} ${url}`))

const otherTrustFile = join(import.meta.dirname, '../../../internal/cli/testdata/release-0.6.0/consortium/seat/trust.json')

// Carol has no server.
export async function withoutServer() {
  const party = parties.carol
  const refused = (flags, why) => assert.rejects(party.run(`synod portal --connect ${urls} ${flags}`), why)
  await refused('--policy trust.json --listen 0.0.0.0:0', { code: 2, stderr: /not a loopback address/ })
  await refused('--policy trust.json --listen 127.0.0.1:0 --name a/b', { code: 2, stderr: /Invalid/ })
  await refused(`--policy ${otherTrustFile} --listen 127.0.0.1:0`, { stderr: /does not prove that it is that of the trust file/ })
  party.portal = await party.serve(`synod portal --connect ${urls} --policy trust.json --name bank`)
  const carol = await arrive('carol', party, party.portal.url)
  carol.expected.push(BEFORE_FIRST_LOOK)
  await carol.sees('3 of 3 ready')
  await bringKey(carol, party)
  await carol.button('Propose removal', carol.row('bob')).waitFor()
  assert.equal(await carol.button(/^(Invite organisation|Replace key)$/).count(), 0)

  const summary = `${carol.origin}/portal/v1/summary`
  assert.equal(await statusOf(summary), 200)
  assert.equal(await statusOf(summary, 'Host: site.example'), 421)
  assert.equal(await statusOf(summary, 'Sec-Fetch-Site: cross-site', 'Authorization: Bearer any'), 403)
  assert.equal(await statusOf(`${carol.origin}/metrics`), 404)
}
