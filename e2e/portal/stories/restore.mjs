// Alice restores the continuous backup from before a vote. That is a real loss: whoever has seen it accepts it once.
import assert from 'node:assert/strict'
import { shownProposal } from './agree.mjs'
import { acceptLoss, acceptLossAndChanges, call, clientAcceptsLoss } from './client.mjs'
import { eventually, file, json, synod } from './machines.mjs'
import { aside, members } from './people.mjs'

const seqno = transaction => Number(transaction.split('.')[1])
const write = () => call('/app/checkpoints?redirect=false', 'POST')

// copyUntilNow returns the name of a continuous backup that has all transactions so far, and gets no later one.
async function copyUntilNow() {
  const { transaction_id: newest } = await call('/node/commit')
  await synod('backup', 'schedule', '--continuous')
  const share = await eventually(async () => {
    const copy = (await json('backup', 'list')).find(b => b.continual)
    assert.ok(copy?.seqno >= seqno(newest), `no continuous backup has ${newest}`)
    return copy.share
  })
  await synod('backup', 'schedule', '--continuous=false')
  return share
}

// voteAfterBackup removes the sample issuer, and has the client write. It returns the backup and the proposal.
async function voteAfterBackup(alice, bob) {
  const share = await copyUntilNow()
  await alice.button('Remove sample data').click()
  await alice.signs('Propose and accept')
  await bob.votes()
  const proposal = shownProposal(bob)
  await alice.panel('Sample data').waitFor({ state: 'detached' })
  await write()
  await synod('status', '--as', 'Alice.pem')
  assert.deepEqual((await call('/app/rules')).issuers, [])
  const { transaction_id: newest } = await call('/node/commit')
  await synod('receipt', 'get', newest, '--out', 'lost.json') // for the audit
  for (const name of ['Alice', 'Bob'])
    await eventually(() => assert.ok(seqno(JSON.parse(file(`${name}/keeper/state.json`)).root.transaction_id) >= seqno(newest)))
  return { share, proposal }
}

async function approveLoss(who, screen) {
  await who.button(`Approve as ${who.name}`).waitFor()
  await who.studies(screen, /^At least \d+ transactions are lost.*Your vote for .* is lost/s)
  assert.ok(await who.button(`Approve as ${who.name}`).isDisabled(), 'the approval waits for the consent')
  await who.approve({ loss: true })
}

export async function restore() {
  const { Alice: alice, Bob: bob, Carol: carol } = members
  let lost
  await carol.front().goto('about:blank') // she is away, and so loses nothing
  await aside(async () => {
    lost = await voteAfterBackup(alice, bob)
  })
  await alice.go('Backups')
  await alice.button('Restore', alice.row(lost.share).filter({ hasText: 'continuous' })).click()
  await alice.dialog.getByRole('radio', { name: /^In place/ }).check()
  await alice.dialog.getByLabel('Type bank to confirm').fill('bank')
  await alice.studies('restore', /transactions after the backup are lost/)
  await alice.button('Restore bank', alice.dialog).click()
  await approveLoss(alice, 'restore-approve')

  await bob.sees('The recovery has lost transactions')
  await bob.studies('restore-elsewhere', /The recovery has lost transactions/)
  await bob.link('Go to the recovery').click()
  await approveLoss(bob, 'restore-second')
  await bob.sees('2 of 3 members have approved the recovery.')
  await bob.studies('restore-done')

  await carol.open(`${carol.origin}/portal/networks/bank`)

  await assert.rejects(write(), /"history"|rollback/)
  await clientAcceptsLoss()
  await write()
  await acceptLossAndChanges('recovery', 'approve', '--as', 'Carol.pem') // the command line has seen the vote too
  await carol.sees('A reboot would need a manual recovery')
  for (const name of ['Alice', 'Bob']) await acceptLoss('keeper', 'accept', '--dir', `${name}/keeper`)
  assert.ok(!(await json('proposal', 'list')).some(p => p.proposalId === lost.proposal))
}
