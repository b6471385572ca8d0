// Whether the user can propose and vote. This only decides what the pages offer: the nodes check each signature.
import { useQuery } from '@tanstack/react-query'
import type { ComponentProps, ReactNode } from 'react'
import { useRoute } from 'wouter'
import * as api from '../api/portal'
import { isVoter } from '../operator'
import { Button, Notice } from '../ui/ui'
import { useMembers } from './members'
import { useRefused } from './rights'

// useSignedInAs returns the user's name at the server, such as key:MEMBER-ID. It sends no request.
export const useSignedInAs = () => useQuery({ queryKey: ['session'], queryFn: api.session, enabled: false }).data?.who

// useVote says whether the user may have a vote in the network of this page, and if not, why. While the members are
// not known, it gives no reason.
export function useVote(): { mayVote: boolean; why?: string } {
  const network = useRoute('/networks/:name/*?')[1]?.name ?? ''
  const refused = useRefused().govern
  const who = useSignedInAs()
  const byKey = !!who?.startsWith('key:')
  const { held, members, loaded } = useMembers(network, byKey && !refused)
  if (refused) return { mayVote: false, why: 'Your role lets you read this network, but not propose or vote.' }
  // Whoever signs in with an account or a token may keep a member's key elsewhere, such as in an HSM.
  if (!byKey) return { mayVote: true }
  if (!loaded) return { mayVote: false }
  const own = members.filter(m => who === `key:${m.memberId}` || held.some(k => k.memberId === m.memberId))
  if (own.some(isVoter)) return { mayVote: true }
  const why = own.length
    ? 'You can propose and vote once you have joined, under Members.'
    : 'Your key has no vote in this network. You can propose and vote once the members have voted to add it.'
  return { mayVote: false, why }
}

// ForVoters hides an offer to propose or to vote from a user who cannot.
export const ForVoters = ({ children }: { children: ReactNode }) => useVote().mayVote && children

export const VoterButton = (props: ComponentProps<typeof Button>) => useVote().mayVote && <Button {...props} />

// NoVote says why a page offers nothing to propose or to vote on.
export function NoVote() {
  const { why } = useVote()
  return why && <Notice tone="info">{why}</Notice>
}
