// People are users of the service. Members vote on their data: {"name", "organisation", "role"}.
import * as ccfapp from '@microsoft/ccf-app'
import { forbidden, type User } from 'kit/app'
import type { Person } from './model'

const users = ccfapp.typedKv(
  'public:ccf.gov.users.info',
  ccfapp.string,
  ccfapp.json<{ user_data?: Record<string, string> }>(),
)

function personOf(id: string, { name, organisation, role }: Record<string, unknown>): Person | undefined {
  if (typeof organisation !== 'string' || (role !== 'requester' && role !== 'approver')) return undefined
  return {
    id,
    name: typeof name === 'string' && name !== '' ? name : id.slice(0, 8),
    organisation: organisation.normalize('NFC').trim(),
    role,
  }
}

export function caller(user: User): Person {
  const person = personOf(user.id, user.data)
  if (person === undefined) {
    throw forbidden(
      `User ${user.id} needs an "organisation" and a "role" ("requester" or "approver") in its data. ` +
        'Ask the members to run synod user set-data.',
    )
  }
  return person
}

/** The person as the members see them now. Undefined after a removal, or a move to another organisation. */
export function today(earlier: Person): Person | undefined {
  const person = personOf(earlier.id, users.get(earlier.id)?.user_data ?? {})
  return person?.organisation === earlier.organisation ? person : undefined
}
