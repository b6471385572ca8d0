// Members of a network, and their keys that this browser keeps.
import { useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'
import * as api from '../api/portal'
import { queries } from '../api/live'
import * as db from '../crypto/db'
import type { Held } from '../crypto/keys'
import { parsePEMCertificate } from '../crypto/x509'
import { isOperator } from '../operator'

// useMembers returns the members of a network, and those keys of this browser that are theirs. Both lists are empty
// until loaded is set, which says nothing about them.
export function useMembers(network: string, enabled = true) {
  const m = useQuery({
    queryKey: ['network', network.toLowerCase(), 'members'],
    queryFn: () => api.members(network),
    refetchInterval: 5000,
    enabled,
  })
  const keys = useKeysQuery()
  const held = (keys.data ?? []).filter(key => m.data?.some(x => x.memberId === key.memberId))
  return {
    held,
    members: m.data ?? [],
    loaded: !!m.data && !keys.isPending,
    loading: m.isLoading || keys.isPending,
    error: m.error ?? keys.error,
    retry: () => void m.refetch(),
  }
}

function useKeysQuery() {
  const q = useQuery({ queryKey: ['keys'], queryFn: db.keys })
  useEffect(() => db.onChange(() => void queries.invalidateQueries({ queryKey: ['keys'] })), [])
  return q
}

// useKnownKeys returns the keys of this browser, or undefined until they are read.
export const useKnownKeys = (): Held[] | undefined => useKeysQuery().data

// useBrowserKeys is for pages that say nothing about a missing key.
export const useBrowserKeys = (): Held[] => useKnownKeys() ?? []

// memberName returns a member's name from its data or its certificate, else the beginning of its ID.
export function memberName(m: api.Member | undefined, id: string): string {
  const d = m?.memberData as Record<string, unknown> | null | undefined
  if (d && typeof d === 'object') {
    for (const key of ['identifier', 'name', 'owner']) if (typeof d[key] === 'string') return d[key] as string
    if (isOperator({ memberData: d })) return 'operator'
  }
  try {
    if (m?.certificate) return parsePEMCertificate(m.certificate).subject.replace(/^CN=/, '')
  } catch {
    /* not one of ours */
  }
  return id.slice(0, 8)
}
