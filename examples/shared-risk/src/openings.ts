// A regulator opens one bank's rows. The first request records this for the bank, and returns no
// row. A second request reads the rows, once the record is committed.
import { badRequest, conflict, notFound, read, write } from 'kit/app'
import type { Opening } from './api'
import { tidy } from './names'
import { bankKeyIn, caller, roundOf } from './parties'
import { showRows } from './rows'
import { needCommitted, openings, roundNamed, submissions } from './tables'

const purposeMin = 10
const purposeMax = 500

export const openRows = write(call => {
  const regulator = caller(call, 'regulator')
  const round = roundOf(call)
  const { bank, purpose } = (call.json() ?? {}) as Record<string, unknown>
  if (typeof bank !== 'string' || typeof purpose !== 'string') {
    throw badRequest('Name the bank and your purpose: {"bank": "…", "purpose": "…"}.')
  }
  const stated = purpose.length > 2 * purposeMax ? purpose : tidy(purpose)
  if (stated.length < purposeMin || stated.length > purposeMax) {
    throw badRequest(`State your purpose in ${purposeMin} to ${purposeMax} characters. The bank will read it.`)
  }
  const bankKey = bankKeyIn(round, bank)
  const submission = submissions(round).get(bankKey)
  if (!submission) throw notFound(`No bank of this name has submitted a file in the round ${round.round}.`)
  const record = {
    round: round.round,
    ...submission,
    regulator: regulator.name,
    user: call.user.id,
    purpose: stated,
    time: new Date().toISOString(),
  }
  openings.add(bankKey, record)
  const body: Opening = { opening: openings.add(regulator.key, record), ...record }
  return { statusCode: 201, body }
})

export const openedRows = read(call => {
  const regulator = caller(call, 'regulator')
  const opening = openings.get(regulator.key, call.pathParams.opening)
  if (!opening) throw notFound('You have no opening with this number.')
  needCommitted(openings.writtenAt(regulator.key, call.pathParams.opening), 'The record of this opening')
  const round = roundNamed(opening.round)
  const bankKey = bankKeyIn(round, opening.bank)
  if (submissions(round).get(bankKey)?.version !== opening.version) {
    throw conflict(
      'The bank has replaced the file that you opened, or withdrawn it. Open a new one, and state your purpose.',
    )
  }
  return showRows(call, round, bankKey)
})

/** A bank sees the openings of its rows, and a regulator its own. The newest come first. */
export const ownOpenings = read(call => {
  const { key } = caller(call)
  // An operator could send the bank to a node that is cut off. With this header, such a node refuses.
  if (call.request.headers['x-synod-consistency'] !== 'linearizable') {
    throw badRequest('Send the header x-synod-consistency: linearizable. Without it, new openings could be missing.')
  }
  const { items } = openings.page(key, call.queryParams.get('before'))
  const body: Opening[] = items.map(({ number, item }) => ({ opening: number, ...item }))
  return { body }
})
