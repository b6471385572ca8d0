// A regulator opens one bank's rows. The first request records this for the bank, and returns no
// row. A second request reads the rows, once the record is committed.
import { badRequest, conflict, notFound, read, write } from 'kit/app'
import type { Opening } from './api'
import { tidy } from './names'
import { caller, keyOf } from './parties'
import { showRows } from './rows'
import { all, needCommitted, openings, roundNamed, submissions } from './tables'

const purposeMin = 10
const purposeMax = 500

export const openRows = write(call => {
  const regulator = caller(call, 'regulator')
  const round = roundNamed(call.params.round)
  const { bank, purpose } = (call.json() ?? {}) as Record<string, unknown>
  if (typeof bank !== 'string' || typeof purpose !== 'string') {
    throw badRequest('Name the bank and your purpose: {"bank": "…", "purpose": "…"}.')
  }
  const stated = purpose.length > 2 * purposeMax ? purpose : tidy(purpose)
  if (stated.length < purposeMin || stated.length > purposeMax) {
    throw badRequest(`State your purpose in ${purposeMin} to ${purposeMax} characters. The bank will read it.`)
  }
  const bankKey = keyOf('bank', bank)
  const submission = submissions(round).get(bankKey)
  if (!submission) throw notFound(`No bank of this name has submitted a file in the round ${round.round}.`)
  const opening: Opening = {
    opening: openings.size + 1,
    round: round.round,
    ...submission,
    regulator: regulator.name,
    user: call.user.id,
    purpose: stated,
    time: new Date().toISOString(),
  }
  openings.set(String(opening.opening), { ...opening, bank_key: bankKey, regulator_key: regulator.key })
  return { statusCode: 201, body: opening }
})

export const openedRows = read(call => {
  const regulator = caller(call, 'regulator')
  const id = call.params.opening
  const opening = openings.get(id)
  if (opening?.regulator_key !== regulator.key) throw notFound('You have no opening with this number.')
  needCommitted(openings, id, 'The record of this opening')
  const round = roundNamed(opening.round)
  if (submissions(round).get(opening.bank_key)?.version !== opening.version) {
    throw conflict('The bank has replaced the file that you opened. Open the new one, and state your purpose.')
  }
  return showRows(call, round, opening.bank_key)
})

/** A bank sees the openings of its rows, and a regulator its own. The newest come first. */
export const ownOpenings = read(call => {
  const { key } = caller(call)
  const body: Opening[] = all(openings)
    .flatMap(([, { bank_key, regulator_key, ...opening }]) =>
      key === bank_key || key === regulator_key ? opening : [],
    )
    .sort((a, b) => b.opening - a.opening)
  return { body }
})
