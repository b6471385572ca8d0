// Alice wants to remove the sample data, and the others vote no. The outcome outlasts the nightly backup.
import assert from 'node:assert/strict'
import { agreeOnTasks, shownProposal, truth } from './agree.mjs'
import { json, synod } from './machines.mjs'
import { members } from './people.mjs'

export async function rejection() {
  const { Alice: alice, Bob: bob, Carol: carol } = members
  await alice.button('Remove sample data').click()
  await alice.signs('Propose and accept')
  await carol.votes('Reject')
  const id = shownProposal(carol)
  await agreeOnTasks('with an open proposal', { Bob: ['vote'] })
  await bob.sees('For: Alice. Against: Carol. Missing: Bob.')
  await bob.votes('Reject', () => bob.sees('1 for, 1 against, 1 missing. The proposal needs 2 votes in favour.'))
  await bob.sees('It was refused, and nothing was changed.')
  await bob.studies('rejected')
  assert.equal(await bob.button('Accept').count(), 0)
  truth.proposals[id] = 'Rejected'

  await synod('backup', 'create') // its proposal makes the service remove all closed ones
  const { removed, tally } = await json('proposal', 'show', id)
  assert.deepEqual([removed, tally.against.map(voter => voter.name)], [true, ['Bob', 'Carol']])
}
