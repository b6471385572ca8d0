// Alice and Bob hand keepers to their IT departments. The next power cut needs no person.
import assert from 'node:assert/strict'
import { PASSPHRASE } from '../passphrase.mjs'
import { truth } from './agree.mjs'
import { cutPower, file, shell, start, synod } from './machines.mjs'
import { aside, members, steps } from './people.mjs'

// makeFile returns all that the IT department gets besides the file: its passphrase, and a command.
async function makeFile(who) {
  await who.go('Recovery')
  await who.button('Set up a keeper').click()
  await who.dialog.getByLabel('Your passphrase').fill(PASSPHRASE)
  await who.save(who.button('Make keeper.pem'), 'keeper.pem')
  await (who.name === 'Alice' ? who.studies : who.reads)('set-up-keeper')
  const text = await who.dialog.innerText()
  await who.button('Done', who.dialog).click()
  return { passphrase: text.match(/([0-9a-f]{4}-){5}[0-9a-f]{4}/)[0], command: text.match(/synod keeper setup .*/)[0] }
}

async function keepersHaveSigned(who) {
  await who.go('Proposals')
  const openings = who.row('Open the service').filter({ hasText: 'Accepted' }) // each keeper may have proposed one
  await openings.nth(1).waitFor() // that of the first power cut
  await openings.first().getByRole('link').click()
  for (const name of ['Alice', 'Bob']) {
    const step = who.page.getByRole('listitem').filter({ hasText: `The keeper of ${name} voted for it` })
    await step.getByRole('img', { name: `Verified in this browser: signed by the keeper of ${name}` }).waitFor()
  }
  const proposed = who.page.getByRole('listitem').filter({ hasText: /The keeper of \w+ proposed it/ })
  await proposed.getByRole('img', { name: /^Verified in this browser: signed by the keeper of/ }).waitFor()
}

// revoke meets a server that drops the first request, and reports success.
async function revoke(who) {
  await who.button('Revoke').click()
  await who.page.route('**/keepers:set?*', r => r.fulfill({ status: 204 }), { times: 1 })
  await who.button('Revoke keeper').click()
  await who.sees('A node still lists the keeper')
  await who.button('Revoke keeper').click()
  await who.row(who.name).getByText('No keeper').waitFor()
}

export async function keepers() {
  const { Alice: alice, Bob: bob, Carol: carol } = members
  for (const who of [alice, bob]) {
    const { passphrase, command } = await makeFile(who)
    const variables = { SYNOD_KEY_PASSPHRASE: passphrase, SYNOD_CONTEXT: 'none' }
    // By default, a keeper gives the lost nodes a minute to return.
    await shell(`mkdir ${who.name} && mv keeper.pem ${who.name} && cd ${who.name} && ${command} --wait 0s --interval 1s`, variables)
    start(`keeper-${who.name}`, 'keeper', 'run', '--dir', `${who.name}/keeper`)
  }
  await bob.row('Running and up to date').nth(1).waitFor()
  await bob.studies('keepers')
  truth.reboot = 'Keepers'

  const effort = () => [steps(), ...Object.values(members).map(who => who.signed().length)]
  const before = effort()
  await cutPower()
  for (const who of Object.values(members)) await who.pinned('bank', pin => pin.before?.length === 2)
  assert.deepEqual(effort(), before)

  await aside(async () => {
    await keepersHaveSigned(carol)
    await makeFile(carol)
    const floorIn = name => Number(JSON.parse(file(name)).consortium.floor.transaction_id.split('.')[1])
    await carol.savesTrustFile('delegated.json', '2 of Alice, Bob, Carol')
    await carol.go('Recovery')
    await revoke(carol)
    await carol.savesTrustFile('revoked.json', '2 of Alice, Bob, Carol')
    assert.ok(floorIn('revoked.json') > floorIn('delegated.json'), 'the browser has renewed its file, which would still count that keeper')
    await synod('trust', 'write', '--out', 'trust.json') // the old one would still count that keeper
  })
}
