// The steps of the checklist of which only this browser knows.
import { useQuery } from '@tanstack/react-query'
import type { Network } from '../api/portal'
import * as db from '../crypto/db'

export interface Marks {
  dismissed?: boolean
  verified?: boolean // an entry of a ledger
}

export function useMarks(n: Network) {
  const place = `checklist of ${n.name.toLowerCase()} ${n.createdAt}`
  const q = useQuery({ queryKey: [place], queryFn: async () => (await db.draft<Marks>(place)) ?? {} })
  const mark = (more: Marks) => void db.putDraft(place, { ...q.data, ...more }).then(() => q.refetch())
  return [q.data, mark] as const
}
