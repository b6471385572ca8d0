// Who calls. Role and name are in the user's data, which only the members' votes change.
import { type Call, forbidden } from 'kit/app'
import type { Party } from './api'
import { tidy } from './names'

export interface Caller extends Party {
  /** The same for all users of one party. */
  key: string
}

export const keyOf = (role: Party['role'], name: string) => `${role}:${tidy(name).toLowerCase()}`

export function partyOf(data: Record<string, unknown> | undefined): Caller | undefined {
  const { role, name } = data ?? {}
  if ((role !== 'bank' && role !== 'regulator') || typeof name !== 'string' || tidy(name) === '') return undefined
  return { role, name: tidy(name), key: keyOf(role, name) }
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
