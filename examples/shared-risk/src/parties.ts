// Who calls. Role and name are in the user's data, which only the members' votes change.
import { type Call, forbidden } from 'kit/app'
import type { Party, Round } from './api'
import { tidy } from './names'
import { roundNamed } from './tables'

export interface Caller extends Party {
  /** The same for all users of one party. */
  key: string
  /** An invented bank: its user has the role "sample". */
  sample: boolean
}

const keyOf = (role: string, name: string) => `${role}:${tidy(name).toLowerCase()}`

export const bankKeyIn = (round: Round, name: string) => keyOf(round.sample ? 'sample' : 'bank', name)

export function partyOf(data: Record<string, unknown> | undefined): Caller | undefined {
  const { role, name } = data ?? {}
  if (role !== 'bank' && role !== 'regulator' && role !== 'sample') return undefined
  if (typeof name !== 'string' || tidy(name) === '') return undefined
  const sample = role === 'sample'
  return { role: sample ? 'bank' : role, name: tidy(name), key: keyOf(role, name), sample }
}

/** The caller's party. With `role`, it must have this role. */
export function caller(call: Call, role?: Party['role']): Caller {
  const party = partyOf(call.user.data)
  if (!party) {
    throw forbidden(
      'Your key belongs to no party. The members must set its data to {"role": "bank", "name": "…"} or ' +
        '{"role": "regulator", "name": "…"}, with synod user set-data.',
    )
  }
  if (role && party.role !== role) throw forbidden(`Only a ${role} can do this, and you act for a ${party.role}.`)
  return party
}

/** One person knows the rows of all sample banks. In a real round, they would fill the minimum group size. */
export const maySee = (party: Caller, round: Round) => !party.sample || round.sample === true

/** The round in the path, if the caller may see it. */
export function roundOf(call: Call): Round {
  const party = caller(call)
  const round = roundNamed(call.pathParams.round)
  if (!maySee(party, round)) throw forbidden(`The round ${round.round} is real. A sample bank needs a sample round.`)
  return round
}
