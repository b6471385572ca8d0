import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link, useLocation } from 'wouter'
import { decision, type Decision } from '../../api/governance'
import { Problem, sessionHeader } from '../../api/http'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import { text as decode } from '../../crypto/bytes'
import { opensRecovered } from '../../intents'
import { readProposal } from '../../review'
import { Quoted } from '../../signing/reason'
import { useDerived } from '../../ui/derived'
import {
  Badge,
  Cli,
  DateTime,
  Facts,
  Identifier,
  Loading,
  Mark,
  Notice,
  Panel,
  ProblemView,
  Title,
  plain,
  shorten,
} from '../../ui/ui'
import { ActionList, Changed, Consequences, FullText, withShortKeys } from '../../changes/changes'
import { useNotes } from '../../changes/notes'
import { rollbackTitle, useRollback } from '../../changes/rollback'
import { Differs } from '../../changes/source_status'
import { Comments } from './comments'
import { useActionsTitle } from '../../network/described'
import { lacks } from '../../network/kind'
import { memberName, useMembers } from '../../network/members'
import { Crumb, type PageProps } from '../../network/page'
import { Export, tones } from './proposals'
import { WaitingNotice } from '../../network/state'
import { useVotes } from '../../network/tally'
import { UpgradeCheck } from './rules_upgrade'
import { Outcome, Votes } from './tally'
import { Timeline, checkText, isRecorded } from './timeline'
import { VoteButtons } from './voting'

// actionsOf returns the text of a proposal as it was submitted; undefined if the service has removed it.
async function actionsOf(n: string, id: string): Promise<string | undefined> {
  const r = await fetch(
    `/portal/v1/networks/${encodeURIComponent(n)}/node/any/gov/members/proposals/${encodeURIComponent(id)}/actions?api-version=${api.GOV}`,
    { credentials: 'same-origin', headers: { ...sessionHeader(), 'X-Synod-Absent': 'ok' } },
  )
  if (r.status === 204) return undefined
  if (!r.ok) throw new Error(`Cannot read the text of the proposal: status ${r.status}. Reload the page.`)
  return decode(new Uint8Array(await r.arrayBuffer()))
}

// useProposal reads what the service has of a proposal, and its history from the ledger. Closed
// proposals are in the ledger only.
function useProposal({ n, trust }: PageProps, id: string) {
  const key = ['network', n.name.toLowerCase(), 'proposal', id]
  const live = useQuery({
    queryKey: key,
    queryFn: async () => (await api.nodeOrNone<api.Proposal>(n.name, `gov/members/proposals/${id}`)) ?? null,
    refetchInterval: q => (q.state.data === null ? false : 2500),
  })
  const history = useQuery({
    queryKey: [...key, 'history'],
    queryFn: () => decision(n.name, id),
    refetchInterval: q => (q.state.data && q.state.data.proposal.state !== 'Open' ? false : 2500),
    retry: (times, e) => times < 2 && !(e instanceof Problem && e.status >= 400 && e.status < 500),
  })
  const actions = useQuery({
    queryKey: [...key, 'actions'],
    staleTime: Infinity,
    queryFn: async () => (await actionsOf(n.name, id)) ?? null,
  })
  const steps = history.data?.events ?? []
  const first = steps.find(s => s.what === 'proposed')
  // The first text stays. Else the server could exchange it between the reading and the vote.
  const [raw, setRaw] = useState('')
  const text = raw || actions.data
  const failed = !!history.error
  const proposer = live.data?.proposerId
  const service = live.data?.proposalState === 'Open' ? trust.pin?.key : undefined
  const recorded = (member: string, signed?: string) => isRecorded(n.name, id, member, signed)
  const check = useDerived(
    async () =>
      text !== undefined && (first || failed) ? checkText(first, id, { proposer, service, text, recorded }) : undefined,
    [first, failed, id, proposer, service, text],
  ).value
  if (!raw && (text ?? check?.payload)) setRaw(text ?? check!.payload!)
  const read = useDerived(async () => (raw ? readProposal(raw) : undefined), [raw]).value
  return { live, history, steps, check, raw, read }
}

export const ProposalPage = (props: PageProps & { id: string }) => (
  <Proposal key={`${props.n.name} ${props.id}`} {...props} />
)

function Proposal({ id, ...page }: PageProps & { id: string }) {
  const { n } = page
  const { live, history, steps, check: signed, raw, read } = useProposal(page, id)
  const [confirmed, setConfirmed] = useState<boolean>()
  const doubt = confirmed === false ? { ok: false, why: 'no node confirms that this ID has this text' } : undefined
  const check = doubt ?? signed
  const digest = read?.digest
  const { held, members, loading } = useMembers(n.name)
  const votes = useVotes(n.name, [id, live.data?.ballotCount], live.data?.proposalState === 'Open')
  const [done, setDone] = useState('')
  const [, go] = useLocation()
  const actions = read?.actions.map(a => a.action) ?? []
  const names = Object.fromEntries(members.map(m => [m.memberId, memberName(m, m.memberId)]))
  const title = useActionsTitle({ network: n.name, actions, names })
  const deploys = live.data?.proposalState === 'Open' && actions.some(a => a.name === 'set_js_app')
  const rollback = useRollback(n.name, deploys ? actions : [])
  const { notes, ...source } = useNotes(n, id, page.trust.pin?.key, digest, deploys)
  const crumb = (
    <>
      <Crumb n={n} /> / <Link href={`/networks/${n.name}/proposals`}>Proposals</Link>
    </>
  )
  if (loading || live.isLoading || (!live.data && history.isLoading)) return <Loading what="the proposal" />
  const known: Decision | undefined = history.data?.proposal
  const p = live.data
  if (!p && !known)
    return (
      <>
        <Title crumb={crumb}>Proposal</Title>
        <ProblemView
          error={live.error ?? history.error}
          retry={() => {
            void live.refetch()
            void history.refetch()
          }}
        />
      </>
    )
  const state = p?.proposalState ?? known!.state
  const proposer = p?.proposerId ?? known!.proposerId
  const tally = state === 'Open' ? votes?.open[id] : known?.tally
  const ended = state !== 'Open' || p === null ? state : undefined // the service removes only closed proposals
  const voters = p?.ballotSubmitters ?? steps.filter(s => s.what === 'voted').map(s => s.member ?? '')
  const failure = p?.failure?.reason ?? known?.reason
  return (
    <>
      <Title
        crumb={crumb}
        state={<Badge tone={tones[state] ?? 'unknown'}>{state}</Badge>}
        actions={
          <VoteButtons
            n={n}
            id={id}
            ended={ended}
            proposerId={proposer}
            voters={voters}
            tally={tally}
            text={raw}
            names={names}
            held={held}
            digest={digest}
            check={signed}
            source={deploys ? source : undefined}
            rollback={rollback}
            onConfirmed={setConfirmed}
            onDone={(text, now) => {
              if (actions.some(opensRecovered)) go(`/networks/${n.name}/recovery${now === 'Accepted' ? '?share' : ''}`)
              setDone(text)
              void live.refetch()
              void history.refetch()
            }}
          />
        }
        lead={
          <>
            Proposed by {plain(known?.proposer || names[proposer] || shorten(proposer))}
            {known && known.at > 0 && (
              <>
                {' '}
                on <DateTime at={known.at * 1000} />
              </>
            )}
          </>
        }
      >
        {rollback ? rollbackTitle(rollback) : read ? title : plain(known?.title ?? 'Proposal')}
      </Title>
      {live.error && <ProblemView error={live.error} retry={() => void live.refetch()} />}
      {done && <Notice tone="healthy">{done}</Notice>}
      <Outcome state={state} tally={tally} />
      {state === 'Accepted' && <WaitingNotice n={n} />}
      {check && !check.ok && (
        <Notice tone="attention">
          <b>Not verified</b>
          <p>This browser cannot verify the proposal: {check.why}.</p>
        </Notice>
      )}
      {notes?.source === 'differs' && <Differs notes={notes} />}
      {state === 'Open' && !!notes?.ignored.length && (
        <Notice tone="attention">
          {[...new Set(notes.ignored)].map(why => (
            <p key={why}>A statement or comment is ignored, because {plain(why)}.</p>
          ))}
        </Notice>
      )}
      {failure && (
        <Notice tone="failed">
          <b>The proposal failed, and nothing was changed</b>
          <p>{plain(failure)}</p>
        </Notice>
      )}
      {state === 'Open' && actions.some(a => a.name === 'set_constitution') && <UpgradeCheck {...page} text={raw} />}
      {read?.reason && (
        <Panel title="Reason" actions={!check?.ok && <Mark kind="reported" text={check?.why} />}>
          <Quoted {...read.reason} />
          <p className="small muted">
            These are the proposer’s words. Only the actions below say what the proposal does.
          </p>
        </Panel>
      )}
      <Panel
        title={state === 'Open' ? 'What would change' : 'Actions'}
        actions={check && <Mark kind={check.ok ? 'verified' : 'reported'} text={check.why} />}
      >
        {raw && (
          <ActionList
            network={n.name}
            text={raw}
            names={names}
            open={state === 'Open'}
            proposal={{ id, url: n.status.appUri, notes, rollback }}
          />
        )}
        <details>
          <summary>Full text, as it was signed</summary>
          <div className="stack">
            <Facts
              rows={[
                ['SHA-256', <Identifier value={digest} label="the SHA-256 of the text" />],
                ['Proposal ID', <Identifier value={id} label="the proposal ID" />],
              ]}
            />
            <FullText text={raw} />
          </div>
        </details>
      </Panel>
      {p && state === 'Open' && <Consequences n={n} id={id} actions={actions} />}
      {!!history.data?.changes.length && (
        <Changed title="What changed" facts={withShortKeys(history.data.changes)} decided />
      )}
      <div className="cols">
        {(tally || state === 'Open') && <Votes tally={tally} ballots={p?.ballotCount ?? known!.ballots} held={held} />}
        <Panel title="Timeline" actions={<Export network={n.name} id={id} disabled={!known} />}>
          {steps.length > 0 && (
            <Timeline
              network={n.name}
              id={id}
              steps={steps}
              digest={digest}
              doubt={doubt}
              hasLedger={!lacks(n, 'ledger')}
            />
          )}
          {!steps.length && (
            <p className="muted">
              {history.error instanceof Problem && history.error.status !== 404
                ? history.error.message
                : 'The ledger files that the managed service has do not contain this proposal yet. The votes above are from a node.'}
            </p>
          )}
        </Panel>
      </div>
      {notes && digest && <Comments n={n} id={id} text={raw} digest={digest} ended={ended} notes={notes} />}
      <details className="how">
        <summary>On the command line</summary>
        <div className="stack">
          <Cli line={commands.diffProposal(n.status.appUri, id)} />
          <Cli line={commands.vote(n.status.appUri, id)} />
          <Cli line={commands.verifyGovernance()} />
        </div>
      </details>
    </>
  )
}
