// The overview's list of what needs action.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import { marginsQuery } from '../../api/margins'
import * as api from '../../api/portal'
import type { Action } from '../../intents'
import { ActionsTitle } from '../../network/described'
import { useMembers } from '../../network/members'
import { attention, ready, silence, type Attention } from '../../network/state'
import { linesOf, tasksQuery } from '../../network/todo'
import { Glyph, Loading, Panel, ReadState, plain, type Tone } from '../../ui/ui'

// backupTasks is for a network without a schedule: no condition says that it has no backup.
function backupTasks(n: api.Network): Attention[] {
  const last = n.status.lastBackup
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
  return data ? <ActionsTitle network={network} actions={data.filter(Boolean)} /> : `Proposal ${plain(id.slice(0, 12))}`
}

// Tasks lists what needs action, or says that nothing does.
export function Tasks({ n, up, old }: { n: api.Network; up: boolean; old: boolean }) {
  const at = `/networks/${n.name}`
  const tasks = useQuery({ ...tasksQuery(n.name), enabled: up })
  const { held } = useMembers(n.name)
  const lines = tasks.data ? linesOf(n.name, tasks.data, held) : []
  const hidden = lines.filter(l => l.proposal).slice(PROPOSALS_MAX)
  const margins = useQuery({ ...marginsQuery(n.name), enabled: up, refetchInterval: 30e3 })
  const loading = tasks.isLoading || margins.isLoading
  const all: typeof lines = [
    ...lines.filter(l => !hidden.includes(l)),
    ...attention(n),
    ...held
      .filter(k => !k.exported)
      .map(k => ({
        tone: 'attention' as Tone,
        text: `The key of ${k.label} has no copy. It is lost with this browser’s data.`,
        to: `/keys?save=${k.memberId}`,
        action: 'Save a copy',
      })),
    ...(margins.data?.warnings ?? []).map(text => ({
      tone: 'attention' as Tone,
      text: plain(text),
      to: `${at}/members`,
      action: 'See the members',
    })),
    ...backupTasks(n),
  ]
  all.sort((a, b) => Number(b.tone === 'failed') - Number(a.tone === 'failed'))
  if (old) all.unshift({ tone: 'unknown', text: 'The present state of the network is not known.' })
  else if (up && tasks.error && !lines.length)
    all.push({ tone: 'unknown', text: `Open votes are not known. ${tasks.error.message}` })
  else if (up && tasks.data?.incomplete)
    all.push({ tone: 'unknown', text: 'It is not known whether a signature is missing, or a keeper is blocked.' })
  else if (up && margins.error && !margins.data)
    all.push({ tone: 'unknown', text: 'It is not known how many lost keys the network survives.' })
  return (
    <Panel title="To do">
      <ul className="steps">
        {all.map((a, i) => (
          <li key={i}>
            <Glyph tone={a.tone} />
            <span className="body">
              {a.proposal && <ProposalTitle network={n.name} id={a.proposal} />}
              {a.text}
            </span>
            {a.to && <Link href={a.to}>{a.action}</Link>}
          </li>
        ))}
        {!all.length && !loading && (
          <li>
            <Glyph tone="healthy" />
            <span className="body">
              Nothing to do. {ready(n)} of {n.nodeCount} nodes are ready.
            </span>
            <span />
          </li>
        )}
      </ul>
      {lines.length > 0 && <ReadState q={tasks} off={!up && `Open votes may have changed. ${silence(n)}`} />}
      {!all.length && loading && <Loading what="the open votes" />}
    </Panel>
  )
}
