// The overview's list of what needs action.
import { useQuery } from '@tanstack/react-query'
import { Suspense } from 'react'
import { Link } from 'wouter'
import { marginsQuery } from '../../api/margins'
import * as api from '../../api/portal'
import { lazyPage } from '../../app/lazy'
import { rollbackTitle, useRollback } from '../../changes/rollback'
import type { Held } from '../../crypto/keys'
import type { Action } from '../../intents'
import { ActionsTitle } from '../../network/described'
import { lacks } from '../../network/kind'
import { useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import {
  TaskGlyph,
  attention,
  kindWords,
  quorumLost,
  ready,
  silence,
  taskKey,
  type Attention,
} from '../../network/state'
import { linesOf, tasksQuery } from '../../network/todo'
import { needsReview } from '../../network/trust'
import { useFileState } from '../../trust/upkeep'
import { Glyph, Loading, Panel, ReadState, plain } from '../../ui/ui'
import { useVote } from '../../network/voter'
import { marginTasks, useRekeyTasks } from './share_tasks'
import { useAudienceTasks } from './token_tasks'

const Checklist = lazyPage(() => import('../../start/checklist'), 'Checklist')

type Line = Attention & { proposal?: string }

const RECOVERY = ['recovery', 'share', 'succession'] // kinds of a member's own tasks
const WAITS = ['WaitingForMembers', 'SuccessionMissing']

// networkTasks has the server's conditions, without the wait that one of the member's own lines already tells.
export function networkTasks(n: api.Network, own: Line[]): Line[] {
  const isAsked = own.some(line => RECOVERY.includes(line.kind ?? ''))
  const lines = attention(n).filter(line => !(isAsked && WAITS.includes(line.kind ?? '')))
  if (n.operation) {
    const text = `${kindWords(n.operation.kind)} is running.`
    lines.push({ tone: 'working', text, to: `/operations/${n.operation.id}`, action: 'See the steps' })
  }
  if (n.attached || !quorumLost(n)) return lines
  const text = 'Too few nodes are left. Writes fail until enough return, or until you recover the network.'
  return lines.map(line => (line.kind === 'Available' ? { ...line, text } : line))
}

const keyTasks = (held: Held[]): Line[] =>
  held
    .filter(k => !k.exported)
    .map(k => ({
      tone: 'attention',
      text: `The key of ${k.label} has no copy. It is lost with this browser’s data.`,
      to: `/keys?save=${k.memberId}`,
      action: 'Save a copy',
    }))

function trustTasks(p: PageProps, { data: state, error }: ReturnType<typeof useFileState>, own: Line[]): Line[] {
  if (p.trust.state !== 'pinned') return []
  const lines: Line[] = []
  if (needsReview(p.trust.pin, state) && (state?.refusal || !own.some(line => line.kind === 'members'))) {
    const text = state?.refusal ? 'Your trust file refuses the service.' : 'Your trust file is out of date.'
    lines.push({ tone: 'attention', text, to: `/networks/${p.n.name}/trust`, action: 'See why' })
  }
  if (error) lines.push({ tone: 'unknown', text: `Your trust file could not be checked. ${plain(error.message)}` })
  if (p.trust.pin?.how === 'first seen' && p.n.attached) {
    const text = 'Import your trust file, or check with another member that this is the right service.'
    lines.push({ kind: 'compare', tone: 'attention', text, to: `/networks/${p.n.name}/trust?import`, action: 'Import' })
  } else if (p.trust.pin?.how === 'first seen') {
    const text = 'Check with another member or the operator that this is the right service.'
    lines.push({ kind: 'compare', tone: 'attention', text, to: '/keys', action: 'Compare' })
  }
  return lines
}

// backupTasks is for a network without a schedule: no condition says that it has no backup.
function backupTasks(n: api.Network): Attention[] {
  const last = n.status.lastBackup
  if (lacks(n, 'backups')) return []
  if ((last && !last.noRecoveryShares) || attention(n).some(a => a.kind === 'BackupRecent')) return []
  const text = 'There is no backup to restore. If the disks of all nodes are lost, you lose everything.'
  return [{ tone: 'attention', text, to: `/networks/${n.name}/backups`, action: 'Back up' }]
}

const PROPOSALS_MAX = 10 // in the list; the page Proposals has all

// ProposalTitle names a proposal by its actions, which never change.
function ProposalTitle({ network, id }: { network: string; id: string }) {
  const { data } = useQuery({
    queryKey: ['proposal actions', network.toLowerCase(), id],
    queryFn: async () =>
      (await api.node<{ actions?: Action[] }>(network, `gov/members/proposals/${id}/actions`)).body.actions ?? [],
    staleTime: Infinity,
    meta: { aside: true },
  })
  const actions = data?.filter(Boolean)
  const rollback = useRollback(network, actions ?? [])
  if (rollback) return rollbackTitle(rollback)
  return actions ? <ActionsTitle network={network} actions={actions} /> : 'A proposal'
}

// Tasks lists what needs action, or says that nothing does.
export function Tasks({ n, trust, old }: PageProps & { old: boolean }) {
  const up = ready(n) > 0 && trust.state !== 'changed'
  const tasks = useQuery({ ...tasksQuery(n.name), enabled: up })
  const members = useMembers(n.name)
  // Which tasks are the user's depends on the keys in this browser.
  const { mayVote } = useVote()
  const lines = tasks.data && members.loaded ? linesOf(n.name, tasks.data, members.held, mayVote) : []
  const file = useFileState({ n, trust })
  const hidden = lines.filter(l => l.proposal).slice(PROPOSALS_MAX)
  const margins = useQuery({ ...marginsQuery(n.name), enabled: up, refetchInterval: 30e3 })
  const rekey = useRekeyTasks(n.name, up)
  const audiences = useAudienceTasks(n, up)
  const loading = [tasks, margins, file].some(q => q.isLoading) || (up && members.loading) || trust.state === 'unknown'
  const unread = tasks.error ?? members.error
  const all: Line[] = [
    ...lines.filter(l => !hidden.includes(l)),
    ...networkTasks(n, lines),
    ...trustTasks({ n, trust }, file, lines),
    ...keyTasks(members.held),
    ...marginTasks(n.name, margins.data),
    ...rekey,
    ...audiences,
    ...backupTasks(n),
  ]
  all.sort((a, b) => Number(b.tone === 'failed') - Number(a.tone === 'failed'))
  if (old) all.unshift({ tone: 'unknown', text: 'The present state of the network is not known.' })
  else if (up && unread && !lines.length)
    all.push({ tone: 'unknown', text: `Open votes are not known. ${unread.message}` })
  else if (up && tasks.data?.incomplete)
    all.push({ tone: 'unknown', text: 'It is not known whether a signature is missing, or a keeper is blocked.' })
  else if (up && margins.error && !margins.data)
    all.push({ tone: 'unknown', text: 'It is not known how many lost keys the network survives.' })
  else if (!up && !all.length) all.push({ tone: 'unknown', text: `Open votes are not known. ${silence(n)}` })
  const nothing = (
    <p className="row">
      <Glyph tone="healthy" /> Nothing to do.
    </p>
  )
  return (
    <Panel title="To do">
      {all.length > 0 && (
        <ul className="steps">
          {all.map((a, i) => (
            <li key={taskKey(all, i)}>
              <TaskGlyph task={a} />
              <span className="body">
                {a.proposal && <ProposalTitle network={n.name} id={a.proposal} />}
                {a.text}
              </span>
              {a.to && <Link href={a.to}>{a.action}</Link>}
            </li>
          ))}
        </ul>
      )}
      {lines.length > 0 && <ReadState q={tasks} off={!up && `Open votes may have changed. ${silence(n)}`} />}
      {loading && <Loading what="the open votes" />}
      {!old && (
        <Suspense>
          <Checklist key={n.name} n={n} trust={trust} otherwise={!all.length && !loading && nothing} />
        </Suspense>
      )}
    </Panel>
  )
}
