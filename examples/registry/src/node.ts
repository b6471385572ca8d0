// What the application asks the node: transactions, their receipts, and additions of Synod to CCF's `ccf` object.
import { ccf, type HistoricalState } from '@microsoft/ccf-app/global'
import { HttpError } from 'kit/app'

/** The response exists, or may exist soon: the client should ask again. pyscitt knows this code. */
export const notYet = (message: string) => new HttpError(503, 'TransactionNotCached', message)

/** The ID of a transaction that this node has. */
export const txidOf = (seqno: number) => `${ccf.consensus.getViewForSeqno(seqno)}.${seqno}`

export const lastCommitted = () => ccf.consensus.getLastCommittedTxId().seqno

/** Sets a header when the transaction has its ID, which replaces {txid}. */
export function setFinalHeader(name: string, value: string): void {
  const rpc = ccf.rpc as typeof ccf.rpc & { setFinalHeader(name: string, value: string): void }
  rpc.setFinalHeader(name, value)
}

/** What a transaction wrote, from the ledger. */
export function transaction(seqno: number): HistoricalState {
  if (seqno > lastCommitted()) throw notYet(`Transaction ${txidOf(seqno)} is not committed yet. Ask again.`)
  const state = ccf.historical.getStateRange(seqno, seqno, seqno, 60)?.[0]
  if (!state) throw notYet(`The node is reading transaction ${txidOf(seqno)} from its ledger. Ask again.`)
  return state
}

export const receiptOf = (state: HistoricalState) =>
  new Uint8Array((state as HistoricalState & { coseReceipt: ArrayBuffer }).coseReceipt)
