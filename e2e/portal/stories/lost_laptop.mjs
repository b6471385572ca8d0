// Carol loses her laptop. The others replace her key, which ends the session that is still open there.
import assert from 'node:assert/strict'
import { choosePassphrase } from '../passphrase.mjs'
import { shownProposal, truth } from './agree.mjs'
import { json } from './machines.mjs'
import { aside, laptop, members } from './people.mjs'

export async function lostLaptop() {
  const { Alice: alice, Bob: bob, Carol: lost } = members
  const carol = await laptop('Carol')
  lost.expected.push(/status of 40[13]/)
  await alice.go('Members')
  await alice.button('Replace key', alice.row('Carol').filter({ hasText: 'Active' })).click()
  await alice.sees('It is in your clipboard.')
  await carol.open(await alice.page.evaluate(() => navigator.clipboard.readText()))
  await carol.sees('New key for bank')
  await carol.reads('new-key')
  await choosePassphrase(carol.page)
  await carol.save(carol.button('Create the new key'), 'Carol.pem')
  const heard = await carol.checkCode()
  await carol.studies('new-key-waits')

  assert.equal(await alice.checkCode(alice.dialog), heard)
  await carol.button('They have the same code').click()
  assert.ok(await alice.button('Propose and accept').isDisabled(), 'the proposal waits for the comparison')
  await alice.dialog.getByLabel('The check code is the same').check()
  await alice.signs('Propose and accept', 'replace-key')
  await aside(async () => {
    await lost.go('Members')
    await lost.row('Members vote').waitFor() // a proposal alone ends nothing
  })
  await bob.votes('Accept', async () => {
    await bob.page.getByRole('heading', { name: 'Replace the key of Carol', exact: true }).waitFor()
    await bob.sees('Compare this check code with them first')
    assert.equal(await bob.checkCode(), heard)
    await bob.studies('replacement')
  })
  truth.proposals[shownProposal(bob)] = 'Accepted'
  await carol.sees('The new key of Carol is in force.')
  assert.doesNotMatch(await carol.page.getByRole('main').textContent(), /sealed resume/i)
  await carol.kept('new-key-in-force')
  members.Carol = carol

  await aside(async () => {
    // Nobody has touched the lost laptop, and its page is in the background.
    await lost.page.getByRole('heading', { name: 'Sign in', exact: true }).waitFor()
    await lost.button('Sign in as Carol').click()
    await lost.sees('This key has no role')
    await lost.page.close()
    // The context renews its trust file by itself. The client keeps its own.
    assert.doesNotMatch((await json('status', '--as', 'Bob.pem')).warnings.join(), /trust file/)
    await carol.savesTrustFile('trust.json', '2 of Alice, Bob, Carol')
  })
}
