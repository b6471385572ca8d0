// A network has the constitution of 0.3.0, under which no proposal is ever rejected, and its operator holds the only share.
// owners.mjs has the arguments.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { manage, owner, reach, story, synod } from './owners.mjs'

const names = ['alice', 'bob', 'carol']

// found returns a function that runs members' commands.
function found() {
  for (const name of names) synod('member', 'keygen', '--name', name)
  const founders = names.flatMap(n => ['--members', `{certificate:${n}_cert.pem,identifier:${n}}`])
  manage('network', 'create', 'bank', '--node-count', '1', '--app-type', 'customImage', '--allow-operator-share', ...founders)
  const at = reach('service_cert.pem')
  const member = (...args) => synod(...args, ...at)
  member('member', 'activate', ...names.flatMap(n => ['--as', n]))
  const old = join(import.meta.dirname, '../../internal/consortium/rules/testdata/managed-0.3.0.txt')
  member('proposal', 'create', '--action', 'set_constitution', '--arg', `constitution=@${old}`, '--vote', '--as', 'bob', '--as', 'carol')
  return member
}

async function acceptOffer(alice, member) {
  const { page } = alice
  // The server's copy of the constitution must not get into the proposal.
  await page.route(/\/gov\/service\/constitution/, async route => {
    const response = await route.fetch()
    await route.fulfill({ response, body: `${await response.text()}\n// by the server` })
  })
  await alice.link('See the new rules').click()
  await alice.sees('A proposal is rejected once')
  await alice.seen('rules-offer')
  await alice.button('Propose the new rules').click()
  await page.unrouteAll({ behavior: 'wait' })
  await alice.sign('Propose and accept')
  await alice.sees('This proposal is exactly the upgrade from the rules of Synod 0.3.0')
  await alice.kept('rules-proposal')
  const id = page.url().split('/').pop()
  assert.match(member('proposal', 'show', id), /for +alice .*exactly the upgrade/s)
  assert.match(member('constitution', 'upgrade', '--as', 'bob'), new RegExp(`upgraded by proposal ${id}`))
}

// takeShares: Alice proposes her own share, and then the end of the operator's. Bob uses the command line.
async function takeShares(alice, member) {
  // Each proposal makes the node delete the decided ones, which the page may just have listed as open. The page skips them.
  alice.expected.push(/status of 404 .*\/gov\/members\/proposals\/[0-9a-f]{64}/)
  const pass = async title => {
    await alice.go('Overview')
    await alice.link('Take over the shares').click()
    await alice.button(title).click()
    await alice.sign('Propose and accept')
    member('proposal', 'vote', member('status', '--quiet', '--as', 'bob').trim(), '--as', 'bob')
  }
  await pass(/^Propose a share for alice/)
  member('member', 'take-shares', '--as', 'bob', '--as', 'carol')
  await pass('Propose to take the operator’s share')
  const holders = JSON.parse(member('member', 'list', '-o', 'json')).filter(m => m.publicEncryptionKey)
  assert.deepEqual(holders.map(m => m.memberData.identifier).sort(), ['alice', 'bob'])
  assert.match(member('status', '--as', 'bob'), /recovery shares \(2 of 2 needed\)/)
}

await story(async () => {
  const member = found()
  const [id] = /[0-9a-f]{64}/.exec(member('proposal', 'create', '--action', 'remove_js_app', '--vote', '--as', 'bob'))
  for (const name of ['alice', 'carol']) member('proposal', 'vote', id, '--against', '--as', name)
  const alice = await owner('alice')
  await alice.link('bank').first().click()
  await alice.go('Members')
  await alice.importKey(['alice_cert.pem', 'alice_privk.pem', 'alice_enc_privk.pem', 'alice_enc_pubk.pem'])
  await alice.go('Overview')
  await alice.sees('Against: alice, carol. Cannot pass with the present members.')
  await alice.link('See the votes').click()
  await alice.sees('This proposal cannot pass with the present members')
  await alice.go('Overview')
  await acceptOffer(alice, member)

  await alice.go('Proposals')
  await alice.row('Dropped').getByText('Against: alice, carol').waitFor()
  await alice.go('Overview')
  await alice.page.getByRole('heading', { name: 'To do' }).waitFor()
  // The page shows its last list until it has the new one, and that list can have both proposals.
  for (const gone of ['See the votes', 'See the new rules'])
    await alice.link(gone).first().waitFor({ state: 'detached' })
  await takeShares(alice, member)
})
