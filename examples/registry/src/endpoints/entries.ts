// Registration and receipts, as in the SCITT reference API (draft-ietf-scitt-scrapi) and as pyscitt uses them.
import { ccf } from '@microsoft/ccf-app/global'
import { badRequest, type Call, HttpError, notFound } from 'kit/app'
import { label, readSign1, writeSign1 } from '../formats/cose'
import { lastCommitted, notYet, receiptOf, setFinalHeader, transaction, txidOf } from '../node'
import { firstFrom, register, seqnoOf, statementIn } from '../register'
import { readStatement, STATEMENT_LIMITS } from '../formats/statement'
import { binary, json, scitt, wantsJson, wholeNumber } from './http'

const IDS_PER_PAGE = 100
const ANY = Number.POSITIVE_INFINITY

/** pyscitt names a version in each request, and expects the redirects of draft 9. Later drafts have 202 and 204. */
const wantsRedirects = (query: Call['queryParams']): boolean => query.has('api-version')

/** Needs no login: the signature shows who speaks, and anybody may deliver the statement. */
export const postEntry = scitt(call => {
  const bytes = new Uint8Array(call.request.body.arrayBuffer())
  if (bytes.length > STATEMENT_LIMITS.statementBytes) {
    throw new HttpError(
      413,
      'PayloadTooLarge',
      `The statement has ${bytes.length} bytes; the maximum is ${STATEMENT_LIMITS.statementBytes}. Sign the hash of a large file.`,
    )
  }
  const { index, txid } = register(readStatement(bytes))
  ccf.rpc.setApplyWrites(true) // by default, only a 2xx status keeps the writes
  setFinalHeader('location', `/entries/${txid ?? '{txid}'}`)
  if (wantsJson(call)) return { statusCode: txid ? 200 : 201, body: { index } }
  return { statusCode: wantsRedirects(call.queryParams) ? 303 : 202 }
})

/** Finds the entry that a transaction ID names. */
function locate(txid = ''): { seqno: number; pending: boolean } {
  if (!/^\d{1,15}\.\d{1,15}$/.test(txid)) throw badRequest('An entry has the ID of its transaction, such as 2.15.')
  const [view, seqno] = txid.split('.').map(Number) as [number, number]
  // The node calls 0.0, the state before the first transaction, committed.
  const status = seqno === 0 ? 'Invalid' : ccf.consensus.getStatusForTxId(view, seqno)
  if (status === 'Unknown') throw notYet(`This node does not know transaction ${txid}. Check the ID, or ask again.`)
  if (status === 'Invalid') throw notFound(`Transaction ${txid} is not in the ledger. Register the statement again.`)
  return { seqno, pending: status === 'Pending' }
}

function registration(seqno: number) {
  const state = transaction(seqno)
  const statement = statementIn(state)
  if (!statement) throw notFound(`Transaction ${state.transactionId} has not registered a statement.`)
  // With --wait-for-commit, pyscitt takes the entry's ID from this header.
  setFinalHeader('x-ms-ccf-transaction-id', state.transactionId)
  return { statement, receipt: receiptOf(state) }
}

export const getReceipt = scitt(({ pathParams, queryParams }) => {
  const { seqno, pending } = locate(pathParams.txid)
  if (!pending) return binary('application/scitt-receipt+cose', registration(seqno).receipt)
  const headers = { location: `/entries/${pathParams.txid}`, 'retry-after': '1', 'cache-control': 'no-store' }
  return { statusCode: wantsRedirects(queryParams) ? 302 : 204, headers }
})

/** The transparent statement: the signed statement with its receipt in the unprotected header. */
export const getStatement = scitt(({ pathParams }) => {
  const { statement, receipt } = registration(locate(pathParams.txid).seqno)
  const transparent = writeSign1(readSign1(statement, 'The entry'), new Map([[label.receipts, [receipt]]]))
  return binary('application/scitt-statement+cose', transparent)
})

/** The IDs of committed entries between two sequence numbers, oldest first. */
export const getEntryIds = json(({ pathParams, queryParams }) => {
  const from = wholeNumber('from', pathParams.from ?? queryParams.get('from'), 0, ANY, 0)
  const to = wholeNumber('to', queryParams.get('to'), from, ANY, ANY)
  const start = firstFrom(from)
  const end = firstFrom(Math.min(to, lastCommitted()) + 1)
  const stop = Math.min(end, start + IDS_PER_PAGE)
  const transactionIds: string[] = []
  for (let index = start; index < stop; index++) transactionIds.push(txidOf(seqnoOf(index)))
  if (stop >= end) return { body: { transactionIds } }
  // The position is in the path, because pyscitt replaces the query of this link with that of its first request.
  return { body: { transactionIds, nextLink: `/entry-ids/${seqnoOf(stop)}${to === ANY ? '' : `?to=${to}`}` } }
})
