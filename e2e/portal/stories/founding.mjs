// Alice founds a network with an example, and invites two organisations that have no account.
import assert from 'node:assert/strict'
import { accept, invite, propose } from '../invite.mjs'
import { choosePassphrase } from '../passphrase.mjs'
import { shownProposal, truth } from './agree.mjs'
import { startClient } from './client.mjs'
import { json, synod } from './machines.mjs'
import { aside, members } from './people.mjs'

async function create(alice) {
  const { page } = alice
  await alice.link('Create network').click()
  await page.getByRole('radio', { name: /^Registry/ }).check()
  await page.getByLabel('Name', { exact: true }).fill('bank')
  await page.getByRole('radio', { name: /^Keepers/ }).check()
  await page.getByLabel('Your name').fill('Alice')
  await choosePassphrase(page)
  await alice.reads('wizard')
  await alice.save(alice.button('Create network'), 'Alice.pem')
  await alice.activated()
}

// firstDay hands a client the oldest trust file that there can be, in which Alice is the only member.
async function firstDay(alice) {
  await alice.savesTrustFile('first-day.json', '1 of Alice')
  await startClient((await json('network', 'show', 'bank')).properties.appUri)
}

export async function founding() {
  const { Alice: alice, Bob: bob, Carol: carol } = members
  await create(alice)
  await aside(() => firstDay(alice))
  const links = await invite(alice, ['Bob', 'Carol'], 'Member')
  for (const [i, who] of [bob, carol].entries()) {
    assert.ok(links[i].startsWith(`${who.origin}/`), links[i])
    await who.open(links[i])
    await who.sees('Invitation to bank')
    await who.reads('invitation')
    await who.saves(`${who.name}.pem`, () => accept(who))
  }
  await propose(alice, bob)
  await bob.activated()
  await propose(alice, carol, async () => {
    await alice.dialog.getByText('1 for recovery shares (2 of 3 needed)').waitFor()
    await alice.studies('admit')
  })
  await bob.votes('Accept', () => bob.studies('admission'))
  truth.proposals[shownProposal(bob)] = 'Accepted'
  await carol.activated()
  await carol.sees('1 for recovery shares (2 of 3 needed)') // Bob's activation has raised the threshold
  await aside(() => carol.savesTrustFile('trust.json', '2 of Alice, Bob, Carol'))
  await synod('context', 'create', 'bank', '--network', 'bank', '--policy', 'trust.json')
}
