// The members let a sample issuer into their register, and Alice gets a first statement with its receipt.
import assert from 'node:assert/strict'
import { shownProposal, truth } from './agree.mjs'
import { file, synod } from './machines.mjs'
import { call } from './client.mjs'
import { members } from './people.mjs'

export async function example() {
  const { Alice: alice, Carol: carol } = members
  await alice.button('Add sample data').click()
  await alice.sees('Set registry issuer, with a new key')
  await alice.isBrief('sample of registry')
  await alice.signs('Propose and accept', 'sample-data')
  await carol.votes('Accept', () => carol.sees(/^did:jwk:/)) // she has not made the key, so she sees it
  await carol.sees('What changed')
  await carol.isBrief('accepted sample of registry')
  truth.proposals[shownProposal(carol)] = 'Accepted'
  await alice.save(alice.button('Download statement.cose'), 'statement.cose')
  assert.match(file('statement.cose'), /Sample release 2\.0/)
  Object.assign(truth, { entries: 3, issuers: 1 })

  const { entries } = await call('/app/log')
  await synod('receipt', 'get', entries[0].txid, '--out', 'early.json') // to verify after recoveries
}
