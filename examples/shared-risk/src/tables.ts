// All tables. Those of the members are public, and only votes write them. The application's own
// are private: names and contents are encrypted in the ledger.
import * as ccfapp from '@microsoft/ccf-app'
import { ccf } from '@microsoft/ccf-app/global'
import { HttpError, notFound, numberedLists } from 'kit/app'
import type { Opening, Question, Round } from './api'
import type { Exposure } from './cells'
import { listed } from './names'

/** The writes of a past transaction. Without them, a table has the present state. */
export type Maps = typeof ccf.kv

const table = <T>(name: string, kv?: Maps) => ccfapp.typedKv(kv?.[name] ?? name, ccfapp.string, ccfapp.json<T>())
const bytes = (name: string) => ccfapp.typedKv(name, ccfapp.string, ccfapp.arrayBuffer)

export const rounds = table<Round>('public:ccf.gov.shared_risk.rounds')
export const budget = table<number>('public:ccf.gov.shared_risk.budget')
export const users = table<{ user_data?: Record<string, unknown> }>('public:ccf.gov.users.info')

/** By bank. The version counts the bank's files in this round. */
export const submissions = (round: Round, kv?: Maps) =>
  table<{ bank: string; version: number }>(`submissions/${round.round}`, kv)
/** By bank: the version that it has last withdrawn. If a later file got it again, an old opening would show that file. */
export const withdrawn = (round: Round) => table<number>(`withdrawn/${round.round}`)
/** By bank. */
export const rows = (round: Round, kv?: Maps) => table<Exposure[]>(`rows/${round.round}`, kv)
/** By bank: its cents in each cell, as a Float64Array. Questions read these, not the rows. */
export const totals = (round: Round) => bytes(`totals/${round.round}`)

export interface Paid {
  number: number
  question: Question
  party: string
  asked_by: string
}
/** By the digest of the question. */
export const questions = (round: Round) => table<Paid>(`questions/${round.round}`)
/**
 * By the digest of the question: a BigInt64Array. Its size is the same for every answer to the
 * question, because everyone sees the size of a ledger entry, even before it is committed.
 */
export const answers = (round: Round) => bytes(`answers/${round.round}`)
/** Under the key 'epsilon': the thousandths that all rounds together have spent. */
export const spent = table<number>('spent')

/** By party. Each opening is in two lists: the bank's and the regulator's. */
export const openings = numberedLists<Omit<Opening, 'opening'>>('openings')

export function all<T>(map: ccfapp.TypedKvMap<string, T>): [string, T][] {
  const found: [string, T][] = []
  map.forEach((value, key) => void found.push([key, value]))
  return found
}

export function roundNamed(name: string): Round {
  const round = rounds.get(name)
  if (round) return round
  const names = all(rounds).map(([known]) => known)
  throw notFound(
    names.length > 0
      ? `There is no such round. The rounds are: ${listed(names)}.`
      : 'There is no round yet. The members open one with the action open_round.',
  )
}

/**
 * Whether the write with this seqno can no longer be rolled back. Until then, nothing that the write pays
 * for may leave the service: after a rollback the caller would have it without a trace.
 */
export function isCommitted(written: number | undefined): boolean {
  return written !== undefined && written <= ccf.consensus.getLastCommittedTxId().seqno
}

export function needCommitted(written: number | undefined, what: string): void {
  if (isCommitted(written)) return
  throw new HttpError(409, 'NotCommitted', `${what} is not committed yet. Try again in a second.`)
}
