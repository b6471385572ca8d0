// The votes that were cast in this browser, so that a recovery's loss can be told in words. The managed service
// reports their transactions, so they only explain a doubt, and never remove one.
import * as db from '../crypto/db'
import { titleAsShown } from '../network/described'
import { readProposal, type Ballot } from '../review'
import { seqnoOf } from './seen'

export interface Cast {
  title: string
  described?: boolean // the title has the constitution's words
  vote: Ballot['vote']
  seqno: number
}

const KEPT = 200 // the newest of each service

const at = (service: string) => `ballots ${service}`

export async function noteBallot(
  network: string,
  service: string,
  proposal: string,
  names: Record<string, string>,
  vote: Cast['vote'],
  txid?: string,
) {
  const actions = (await readProposal(proposal)).actions.map(a => a.action)
  const cast: Cast = { ...titleAsShown({ network, actions, names }), vote, seqno: seqnoOf(txid) }
  const earlier = (await db.draft<Cast[]>(at(service))) ?? []
  await db.putDraft(at(service), [...earlier, cast].slice(-KEPT))
}

// lostBallots returns those that come after the last transaction of a recovered ledger.
export async function lostBallots(previous: { service_key: string; last: string }): Promise<Cast[]> {
  const all = (await db.draft<Cast[]>(at(previous.service_key))) ?? []
  return all.filter(cast => cast.seqno > seqnoOf(previous.last))
}
