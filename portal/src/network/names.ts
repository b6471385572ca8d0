// The names of members and users by ID. They are the word of the managed service.
import { useQuery } from '@tanstack/react-query'
import { knownNames } from '../api/governance'
import { own } from '../descriptions'
import type { Action } from '../intents'
import { memberName, useMembers } from './members'

export type Names = Record<string, string>

// namesSomebody reports whether the title of an action has the ID of a member or a user.
export const namesSomebody = ({ args }: Action) => !!(own(args, 'member_id') ?? own(args, 'user_id'))

// useNames includes former members and users, whom only the ledger knows.
export function useNames(network: string, enabled = true): Names {
  const { members } = useMembers(network, enabled)
  const { data } = useQuery({
    queryKey: ['network', network.toLowerCase(), 'names'],
    queryFn: () => knownNames(network),
    enabled,
    retry: false,
    meta: { aside: true },
  })
  return { ...data, ...Object.fromEntries(members.map(m => [m.memberId, memberName(m, m.memberId)])) }
}
