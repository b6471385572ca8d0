// An approval is a statement, and the receipt of the transaction that claimed the statement's digest.
import * as ccfapp from '@microsoft/ccf-app'
import { ccf } from '@microsoft/ccf-app/global'
import { hex, sha256 } from 'kit/app'
import type { RequestView, Statement } from './model'
import { statements } from './store'

export const randomId = () => hex(ccf.crypto.generateAesKey(128))

/** The only place that sets a claims digest: no other receipt of this application has one. */
export function issue(request: RequestView): void {
  const statement: Statement = {
    type: 'four-eyes/approval/1',
    id: request.id,
    system: request.policy.system,
    change: request.change,
    not_before: request.not_before,
    not_after: request.not_after,
    organisations: request.approved_by,
    policy: request.policy.proposal,
    salt: randomId(),
  }
  // Verifiers get this text itself, so they need no canonical form of JSON.
  const text = JSON.stringify(statement)
  statements.set(request.id, text)
  ccfapp.setClaimsDigest(sha256(text))
}

/** The approval of an approved request. Undefined until its transaction is committed and read from the ledger. */
export function approvalOf(id: string): { statement: string; receipt: ccfapp.Receipt } | undefined {
  const seqno = statements.getVersionOfPreviousWrite(id)!
  if (seqno > ccf.consensus.getLastCommittedTxId().seqno) return undefined
  const states = ccf.historical.getStateRange(seqno, seqno, seqno, 60)
  return states ? { statement: statements.get(id)!, receipt: states[0].receipt } : undefined
}
