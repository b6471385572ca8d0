// Dave has only a browser. He joins on Alice's server, and hands a keeper to his IT department.
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { accept, invite, propose } from '../invite.mjs'
import { PASSPHRASE } from '../passphrase.mjs'
import { machine, parties } from './parties.mjs'
import { arrive, people, votes } from './people.mjs'

export const department = machine('dave')

// makeFile makes the keeper's file in the open dialog. It returns a function that runs the dialog's command on a machine.
export async function makeFile(who, at, screen) {
  await who.dialog.getByLabel('Your passphrase').fill(PASSPHRASE)
  const [download] = await Promise.all([who.page.waitForEvent('download'), who.button('Make keeper.pem').click()])
  await download.saveAs(at.path('keeper.pem'))
  await who.seen(screen)
  const text = await who.dialog.innerText()
  const passphrase = text.match(/([0-9a-f]{4}-){5}[0-9a-f]{4}/)[0]
  return () => at.run(`${text.match(/synod keeper setup .*/)[0]} --wait 2s --interval 1s`, { SYNOD_KEY_PASSPHRASE: passphrase })
}

async function statusOfDave() {
  const members = JSON.parse(await parties.bob.run(`synod member list --policy trust.json --url ${parties.bob.url} -o json`))
  return members.find(m => JSON.stringify(m).includes('"Dave"')).status
}

export async function joins() {
  const { alice, bob } = people
  const [link] = await invite(alice, ['Dave'], 'Member')
  const dave = await arrive('Dave', department, link)
  await dave.sees('could take a key that you create or unlock here')
  await dave.sees('You set up a keeper')
  await dave.seen('attached-invitation')
  await accept(dave)
  await propose(alice, dave)
  await votes(bob)

  // The dialog opens by itself. If he leaves it, he has not joined, and the button for joining leads back to it.
  await dave.front(dave.dialog).getByText('so you need a keeper').waitFor()
  await dave.button('Close', dave.dialog).click()
  await dave.sees('so you need a keeper first')
  await dave.go('Members')
  await dave.shown('no-keeper')
  await dave.button('Join as Dave').click()
  const setUp = await makeFile(dave, department, 'attached-keeper')

  // A file that nobody has used is no keeper.
  await dave.button('Close', dave.dialog).click()
  await dave.sees('the keeper has not reported')
  await dave.page.waitForResponse(/gov\/service\/keepers/)
  await dave.shown('keeper-awaited')
  assert.equal(await statusOfDave(), 'Accepted')
  await setUp()
  await dave.activated()
  assert.equal(await statusOfDave(), 'Active')
  assert.equal(await dave.page.getByText(/Dave has (no keeper|not joined)/).count(), 0)
}

// proposeApplication returns the ID of the proposal, for which nobody has voted yet.
export async function proposeApplication() {
  await parties.alice.run(`synod app build prices --out bundle.json && printf '{"actions": [{"name": "set_js_app", "args": {"bundle": %s}}]}' "$(cat bundle.json)" > deploy.json`)
  return JSON.parse(await parties.alice.synod('proposal create deploy.json -o json')).proposalId
}

// Three of the four members must accept, and each uses another portal.
export async function deploys() {
  const { bob, carol, Dave: dave } = people
  cpSync(join(import.meta.dirname, '../testdata/prices'), parties.alice.path('prices'), { recursive: true })
  await proposeApplication()
  for (const who of [bob, carol, dave]) await votes(who)
  for (const who of [dave, carol]) {
    await who.sees('Accepted and carried out')
    for (const voter of ['bob', 'carol', 'Dave']) {
      const step = who.page.getByRole('listitem').filter({ hasText: `${voter} voted for it` })
      await step.getByRole('img', { name: /^Verified in this browser: signed by the key/ }).waitFor()
    }
  }
  await carol.shown('personal-proposal')
  assert.equal(await carol.link(/^Transaction \d/).count(), 0, 'her portal has no ledger')
}
