// A bank's own rows: submit a file, read it back, and withdraw it.
import { ccf } from '@microsoft/ccf-app/global'
import { badRequest, type Call, conflict, forbidden, notFound, read, write } from 'kit/app'
import type { Round, Rows, Submitted } from './api'
import { centsIn, totalsOf, valuesOf } from './cells'
import { decimal } from './files/amounts'
import { rowsCsv, wantsCsv } from './files/export'
import { readExposures } from './files/exposures'
import { caller, roundOf } from './parties'
import { type Maps, rows, submissions, totals, withdrawn } from './tables'

/** So many banks' totals can be added within the time limit of a request. */
const banksMax = 500

/** A file replaces the bank's earlier one. Nothing of a file with a fault is stored. */
export const submit = write(call => {
  const bank = caller(call, 'bank')
  const round = roundOf(call)
  if (round.sample && !bank.sample) {
    throw forbidden(`The round ${round.round} is a sample, and would not protect your rows. Submit in a real round.`)
  }
  if (round.state !== 'open')
    throw conflict(`The members have closed the round ${round.round}. Submit in the next one.`)
  const earlier = submissions(round).get(bank.key)
  if (!earlier && submissions(round).size >= banksMax) {
    throw conflict(`The round has ${banksMax} banks, which is the maximum.`)
  }
  const mark = call.queryParams.get('decimal')
  if (mark !== undefined && mark !== 'point' && mark !== 'comma') throw badRequest('decimal must be point or comma.')

  const file = readExposures(
    round,
    call.bytes(),
    mark && (mark === 'point' ? '.' : ','),
    call.queryParams.get('encoding'),
  )
  const version = (earlier?.version ?? withdrawn(round).get(bank.key) ?? 0) + 1
  submissions(round).set(bank.key, { bank: bank.name, version })
  rows(round).set(bank.key, file.rows)
  totals(round).set(bank.key, totalsOf(round, file.rows).buffer as ArrayBuffer)

  const cents = centsIn(file.rows)
  const body: Submitted = { version, rows: file.rows.length, total: decimal(cents), notes: file.notes }
  if (cents > round.cap_per_bank * 100) {
    body.notes.push(`Your total is above the cap. In one answer it counts as ${round.cap_per_bank} ${round.currency}.`)
  }
  return { body }
})

/** The rows leave the state. The ledger has them until the members' retention deletes their transaction. */
export const withdraw = write(call => {
  const bank = caller(call, 'bank')
  const round = roundOf(call)
  if (round.state !== 'open') throw conflict(`The members have closed the round ${round.round}, so its data is frozen.`)
  const submission = submissions(round).get(bank.key)
  if (!submission) throw notFound(`Your bank has submitted no file in the round ${round.round}.`)
  withdrawn(round).set(bank.key, submission.version)
  submissions(round).delete(bank.key)
  rows(round).delete(bank.key)
  totals(round).delete(bank.key)
  return { statusCode: 204 }
})

export const earlierRows = read(call =>
  showRows(call, roundOf(call), caller(call, 'bank').key, ccf.historicalState?.kv),
)

export const ownRows = read(call => showRows(call, roundOf(call), caller(call, 'bank').key))

/** Answers with a bank's rows. The caller has checked that the user may see them. */
export function showRows(call: Call, round: Round, bankKey: string, past?: Maps) {
  const submission = submissions(round, past).get(bankKey)
  const stored = rows(round, past).get(bankKey)
  if (!submission || !stored) throw notFound(`Your bank has submitted no file in the round ${round.round}.`)
  const cells: Record<string, string>[] = []
  const body: Rows = {
    ...submission,
    round: round.round,
    total: decimal(centsIn(stored)),
    rows: stored.map(([counterparty, cell, cents]) => {
      cells[cell] ??= valuesOf(round, cell)
      return { counterparty, ...cells[cell], amount: decimal(cents) }
    }),
  }
  return wantsCsv(call) ? rowsCsv(round, body) : { body }
}
