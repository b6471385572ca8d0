// The overview's list of what needs action.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import { marginsQuery } from '../../api/margins'
import * as api from '../../api/portal'
import type { Held } from '../../crypto/keys'
import type { Action } from '../../intents'
import { ActionsTitle } from '../../network/described'
import { useMembers } from '../../network/members'
import { attention, ready, silence, type Attention } from '../../network/state'
import { tallyLines, useVotes, type Tally } from '../../network/tally'
import { Glyph, Loading, Panel, ReadState, count, plain, type Tone } from '../../ui/ui'

// backupTasks is for a network without a schedule: no condition says that it has no backup.
function backupTasks(n: api.Network): Attention[] {
  const last = n.status.lastBackup
  if ((last && !last.noRecoveryShares) || attention(n).some(a => a.kind === 'BackupRecent')) return []
  const text = 'There is no backup to restore. If the disks of all nodes are lost, you lose everything.'
  return [{ tone: 'attention', text, to: `/networks/${n.name}/backups`, action: 'Back up' }]
}

// openProposals returns the open proposals with their actions.
async function openProposals(network: string) {
  const open = (await api.proposals(network)).filter(p => p.proposalState === 'Open').slice(0, 10)
  return Promise.all(
    open.map(async p => {
      const path = `gov/members/proposals/${p.proposalId}/actions`
      const actions = await api.node<{ actions?: Action[] }>(network, path).then(
        r => r.body.actions ?? [],
        () => [],
      )
      return { id: p.proposalId, votes: p.ballotCount, actions: actions.filter(Boolean) }
    }),
  )
}

// voteTask asks for a vote unless the proposal is lost, or the members in this browser have voted.
function voteTask(tally: Tally | undefined, ballots: number, held: Held[]): Attention {
  if (!tally) return { tone: 'attention', text: ` (${count(ballots, 'ballot')})`, action: 'Review and vote' }
  const mine = !held.length || held.some(k => tally.missing.some(v => v.memberId === k.memberId))
  const action = mine && !tally.cannotPass ? 'Review and vote' : 'See the votes'
  return { tone: 'attention', text: plain(`. ${tallyLines(tally).join('. ')}.`), action }
}

// Tasks lists what needs action, or says that nothing does.
export function Tasks({ n, up, old }: { n: api.Network; up: boolean; old: boolean }) {
  const at = `/networks/${n.name}`
  const proposals = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'open proposals'],
    queryFn: () => openProposals(n.name),
    enabled: up,
  })
  const { held, members } = useMembers(n.name)
  const ballots = proposals.data?.map(p => [p.id, p.votes])
  const votes = useVotes(n.name, ballots, up && !!ballots)
  const margins = useQuery({ ...marginsQuery(n.name), enabled: up, refetchInterval: 30e3 })
  const loading = proposals.isLoading || margins.isLoading
  const all: (Attention & { actions?: Action[] })[] = [
    ...held
      .filter(k => members.find(m => m.memberId === k.memberId)?.status === 'Accepted')
      .map(k => ({
        tone: 'attention' as Tone,
        text: `Member ${k.label} is not active`,
        to: `${at}/members`,
        action: 'Activate',
      })),
    ...(proposals.data ?? []).map(p => ({
      ...voteTask(votes?.open[p.id], p.votes, held),
      actions: p.actions,
      to: `${at}/proposals/${p.id}`,
    })),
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
  if (votes?.upgradeFrom)
    all.push({
      tone: 'attention',
      text: `The constitution is that of Synod ${plain(votes.upgradeFrom)}. Members can upgrade it by a vote.`,
      to: `${at}/proposals?rules`,
      action: 'See the new rules',
    })
  all.sort((a, b) => Number(b.tone === 'failed') - Number(a.tone === 'failed'))
  if (old) all.unshift({ tone: 'unknown', text: 'The present state of the network is not known.' })
  else if (up && proposals.error && !proposals.data?.length)
    all.push({ tone: 'unknown', text: `Open votes are not known. ${proposals.error.message}` })
  else if (up && margins.error && !margins.data)
    all.push({ tone: 'unknown', text: 'It is not known how many lost keys the network survives.' })
  return (
    <Panel title="To do">
      <ul className="steps">
        {all.map((a, i) => (
          <li key={i}>
            <Glyph tone={a.tone} />
            <span className="body">
              {a.actions && <ActionsTitle network={n.name} actions={a.actions} />}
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
      {!!proposals.data?.length && (
        <ReadState q={proposals} off={!up && `Open votes may have changed. ${silence(n)}`} />
      )}
      {!all.length && loading && <Loading what="the open votes" />}
    </Panel>
  )
}
