// The server's machine loses its power. Alice and Carol, with her new key, approve the recovery. Bob does nothing.
import assert from 'node:assert/strict'
import { cutPower, file, json } from './machines.mjs'
import { aside, expectOutages, members, verdict } from './people.mjs'

// whileUnproven: what the server reports stays readable, and nothing else is offered or called verified.
async function whileUnproven(who) {
  await who.sees('Waiting for members')
  for (const name of ['Logs', 'Nodes', 'Incidents', 'Metrics', 'Backups', 'Overview']) {
    await who.go(name)
    await who.page.getByRole('heading', { level: 1, name: name === 'Overview' ? 'bank' : name }).waitFor()
    if (name === 'Logs') await who.page.locator('.log .line').first().waitFor()
    assert.equal(await who.page.getByText('The identity of the service has changed').count(), 0, name)
    assert.equal(await who.page.getByRole('img', { name: /^Verified in this browser/ }).count(), 0, name)
  }
  await who.studies('outage-overview')
  await who.go('Console')
  await who.sees('waits until the new identity is proven')
}

// withoutProof: a server that withholds what proves the recovery gets no approval.
async function withoutProof(who) {
  for (const [route, json, text] of [
    ['**/gov/service/successions?*', { value: [] }, 'Nothing that this browser knew before proves the new identity'],
    ['**/node/founding?*', {}, 'so this can be an attack'],
  ]) {
    await who.page.route(route, r => r.fulfill({ json }))
    await who.sees(text)
    assert.equal(await who.button(`Approve as ${who.name}`).count(), 0, text)
    await who.page.unrouteAll({ behavior: 'wait' })
  }
}

async function receiptStillVerifies(who) {
  await who.go('Verify')
  await who.page.getByLabel('Receipt', { exact: true }).fill(file('early.json'))
  await who.page.getByRole('radio', { name: /^bank/, checked: true }).waitFor() // the one network that this browser knows
  await verdict(who.page, 'verified')
  await who.openNetwork()
}

// approveSlowly keeps a member's proposal on its way, so that another member sees none. It returns the way to let it arrive.
async function approveSlowly(who) {
  const { promise: sent, resolve } = Promise.withResolvers()
  await who.page.route(/proposals:create/, resolve)
  await who.link('Go to the recovery').click()
  await who.approve()
  const route = await sent
  return () => route.continue().then(() => who.page.unrouteAll({ behavior: 'wait' }))
}

export async function powerCut() {
  const { Alice: alice, Bob: bob, Carol: carol } = members
  const signedBefore = [alice, bob].map(who => who.signed().length)
  const signedSince = () => [alice, bob].map((who, i) => who.signed().slice(signedBefore[i]).join(' '))
  expectOutages()
  await cutPower()
  await aside(() => whileUnproven(bob))

  await alice.link('Go to the recovery').click()
  await alice.button('Approve as Alice').waitFor()
  await withoutProof(alice)
  await alice.button('Approve as Alice').waitFor()
  await alice.studies('recovery')
  assert.deepEqual(signedSince(), ['', ''], 'nothing is signed before the approval')
  const letCarolPropose = await approveSlowly(carol)
  await alice.approve()
  await alice.sees('Waiting for: Bob, Carol')
  await alice.studies('recovery-approved')

  await letCarolPropose()
  await carol.sees('2 of 3 members have approved the recovery.')
  assert.deepEqual((await json('proposal', 'list')).filter(p => p.proposalState === 'Open'), [])
  await carol.studies('recovery-done')
  await bob.front().getByLabel('Call as').waitFor()
  const [byAlice, byBob] = signedSince()
  assert.match(byAlice, /proposals:create.*ballots.*:recover.*successions:submit/)
  assert.equal(byBob, '')
  await aside(() => receiptStillVerifies(bob))
}
