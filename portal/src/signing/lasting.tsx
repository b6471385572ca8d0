// A proposer who accepts at once never sees the proposal's page, so the dialog has its warning.
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { draftQuery, Lasting } from '../changes/changes'
import type { Action } from '../intents'
import { Notice, plain } from '../ui/ui'

// The built-in actions that change the constitution or who can recover, that delete history, or that concern the lasting root.
// A preview is too slow for every dialog.
const weighty = [
  'set_constitution',
  'set_member',
  'remove_member',
  'set_recovery_threshold',
  'set_retention',
  'set_lasting_root',
  'remove_lasting_root',
]

// useLasting asks what members could not undo after a proposal.
export function useLasting(network: string, proposal?: string) {
  const actions = useMemo(() => {
    const all: Action[] = proposal ? JSON.parse(proposal).actions : []
    return all.some(a => weighty.includes(a?.name)) ? JSON.stringify(all) : ''
  }, [proposal])
  const q = useQuery({ ...draftQuery(network, actions), enabled: !!actions })
  const warning = q.error ? (
    <Notice tone="attention">Cannot check whether members could undo this. {plain(q.error.message)}</Notice>
  ) : (
    q.data && 'lasting' in q.data && <Lasting texts={q.data.lasting} />
  )
  return { pending: q.isLoading, warning }
}
