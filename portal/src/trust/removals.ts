// Repeats the removals that a recovery would undo.
import * as api from '../api/portal'
import { text } from '../crypto/bytes'
import type * as db from '../crypto/db'
import type { Held } from '../crypto/keys'
import { acceptBallot, propose, vote } from '../intents'
import { canonical } from '../network/votes'
import { digestOf } from '../review'
import { signFor, toSign } from '../signing/message'
import type { Again } from '../verify/verifier'
import { relayed } from './node'

type Actions = NonNullable<Again['users']>

// actionsIn returns none for a text with a field that an approval never writes.
function actionsIn(proposal: string): unknown[] {
  try {
    const fields = JSON.parse(proposal)
    const isPlain = Object.keys(fields).every(name => name === 'actions' || name === 'suspend')
    return isPlain && Array.isArray(fields.actions) ? fields.actions : []
  } catch {
    return []
  }
}

// voteForParts votes for each open proposal that has only wanted actions. It returns those that have not passed,
// and whether a proposal has all of them.
async function voteForParts(pin: db.Pin, key: Held, wanted: Actions) {
  let left = wanted
  let isProposed = false
  for (const { proposalId: id, proposalState, ballotSubmitters } of await api.proposals(pin.network)) {
    if (proposalState !== 'Open' || !/^[0-9a-f]{64}$/.test(id)) continue
    const { body } = await relayed(pin.network)(`/gov/members/proposals/${id}/actions?api-version=${api.GOV}`)
    const proposed = actionsIn(text(body)).map(a => canonical(a))
    const own = left.map(a => canonical(a))
    if (!proposed.length || !proposed.every(a => own.includes(a))) continue
    isProposed ||= proposed.length === own.length
    if (ballotSubmitters?.includes(key.memberId)) continue
    const ballot = vote(undefined, id, key.memberId, acceptBallot(await digestOf(text(body))))
    const r = await signFor(pin, key, toSign('ballot', ballot, id))
    if ((r.body as api.Proposal).proposalState === 'Accepted') left = left.filter(a => !proposed.includes(canonical(a)))
  }
  return { left, isProposed }
}

// repeat is candidate.Repeat of the Go code.
async function repeat(pin: db.Pin, key: Held, wanted: Actions, suspend: boolean) {
  const { left, isProposed } = await voteForParts(pin, key, wanted)
  if (!left.length || (isProposed && !suspend)) return
  const body = suspend ? { actions: left, suspend } : { actions: left }
  await signFor(pin, key, toSign('proposal', { ...propose(undefined, left), body }))
  await voteForParts(pin, key, left)
}

// removeUsers is for a member who has accepted the verdict. Nodes refuse these users while the vote is open.
export async function removeUsers(pin: db.Pin, key: Held, again?: Again) {
  if (again?.users) await repeat(pin, key, again.users, true)
}

// removeAgain is for the open service, which can remove members too.
export async function removeAgain(pin: db.Pin, key: Held, again?: Again) {
  await removeUsers(pin, key, again)
  for (const action of again?.members ?? []) await repeat(pin, key, [action], false)
}
