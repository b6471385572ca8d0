// Disaster recovery: from a lost quorum to the open service, and who has to do what on the way.
import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import { Link, useLocation } from 'wouter'
import * as api from '../../api/portal'
import type { Held } from '../../crypto/keys'
import * as commands from '../../commands'
import { recover, reopen, type Intent } from '../../intents'
import {
  Badge,
  Button,
  Cli,
  EmptyState,
  Facts,
  Glyph,
  Loading,
  Mark,
  Notice,
  Panel,
  ProblemView,
  Status,
  Table,
  Title,
  count,
  type Tone,
} from '../../ui/ui'
import { Act } from '../../network/act'
import { isOperator, memberName, useMembers } from '../../network/members'
import { Crumb, type PageProps } from '../../network/page'
import { nextStep, type Next, type Recovering } from './next_step'
import { OperationSteps } from '../../network/operation_steps'
import { SubmitShare } from './share'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { quorumLost } from '../../network/state'
import { IdentityChanged } from '../../network/trust'
import { ballotsOf, findDuplicate } from '../../network/votes'

export function Recovery({ n, trust }: PageProps) {
  const { held, members, loaded, error, retry } = useMembers(n.name)
  const key = ['network', n.name.toLowerCase()]
  const q = useQuery({
    queryKey: [...key, 'recovery'],
    refetchInterval: 2500,
    retry: false,
    queryFn: async () => (await api.nodeOrNone<Recovering>(n.name, 'node/recovery')) ?? null,
  })
  const [share, setShare] = useState<Held>()
  const [done, setDone] = useState('')
  const [proposing, setProposing] = useState<Intent>() // kept: the server’s responses change
  const [, go] = useLocation()
  const info = useQuery({
    queryKey: [...key, 'info'],
    queryFn: () => api.node<{ configuration?: { recoveryThreshold: number } }>(n.name, 'gov/service/info'),
  })
  const recovering = q.data?.service_status === 'Recovering'
  const certificate = trust.pin?.certificate ?? ''
  const opening = useQuery({
    queryKey: [...key, 'opening', certificate, members.length],
    enabled: recovering && !!certificate && members.length > 0,
    refetchInterval: 2500,
    queryFn: async () => {
      const { body } = await api.node<{ previous_service_identity: string }>(n.name, 'node/service/previous_identity')
      const intent = reopen(n.status.appUri, body.previous_service_identity, certificate)
      const proposal = await findDuplicate(n.name, intent.body)
      return {
        intent,
        proposal,
        ballots:
          proposal &&
          (await ballotsOf(
            n.name,
            proposal.proposalId,
            members.filter(m => !isOperator(m)),
          )),
      }
    },
  })
  const lost = quorumLost(n)
  const next =
    recovering && !opening.data
      ? undefined
      : nextStep(n, q.isError ? undefined : q.data, members, opening.data?.ballots)
  const threshold = info.data?.body.configuration?.recoveryThreshold ?? q.data?.recovery_threshold
  const holders = members.filter(m => m.publicEncryptionKey && m.status === 'Active')
  const at = (id: string) => `/networks/${n.name}/proposals/${id}`
  const running = !!lost || n.operation?.kind === 'recover' || (!!q.data && q.data.service_status !== 'Open')
  const changed = trust.state === 'changed'
  const mine = holders
    .filter(m => q.data?.members?.[m.memberId] === false)
    .map(m => held.find(k => k.memberId === m.memberId && k.decrypter))
    .find(k => k)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        state={
          running ? (
            <Badge tone={lost ? 'failed' : 'working'}>{lost ? 'Majority lost' : 'Recovering'}</Badge>
          ) : undefined
        }
        lead={running ? undefined : 'What is ready for the day on which too many nodes are lost.'}
      >
        Recovery
      </Title>
      {done && <Notice tone="healthy">{done}</Notice>}
      {recovering && opening.error && <ProblemView error={opening.error} retry={() => void opening.refetch()} />}
      {lost && <LostNodes n={n} why={lost} />}
      {running ? (
        <Steps
          n={n}
          lost={!!lost}
          next={next}
          members={members}
          recovery={q.data ?? undefined}
          ballots={opening.data?.ballots}
          threshold={threshold}
          holders={holders}
          changed={changed}
          action={
            changed && !lost ? (
              <IdentityChanged n={n} trust={trust} />
            ) : next?.act === 'propose' ? (
              <Button why={n.refused?.govern} kind="primary" onPress={() => setProposing(opening.data!.intent)}>
                Propose to open the service
              </Button>
            ) : next?.act === 'vote' ? (
              <Link className="button primary" href={at(opening.data!.proposal!.proposalId)}>
                Review and vote
              </Link>
            ) : next?.act === 'share' && mine ? (
              <Button why={n.refused?.govern} kind="primary" onPress={() => setShare(mine)}>
                Submit the share of{' '}
                {memberName(
                  members.find(m => m.memberId === mine.memberId),
                  mine.memberId,
                )}
              </Button>
            ) : undefined
          }
        />
      ) : q.isLoading ? (
        <Loading what="the state of the service" />
      ) : (
        q.data && !q.error && <Notice tone="healthy">The service is open. Nothing to do.</Notice>
      )}
      {!running && (error || q.error) && (
        <ProblemView error={error ?? q.error} retry={error ? retry : () => void q.refetch()} />
      )}
      {!running && loaded && (
        <Panel flush title="Recovery shares">
          <div className="pad">
            {holders.length > 0 && (
              <p className="prose">
                If a majority of the nodes is lost for good, {threshold ?? '…'} of {count(holders.length, 'share')}{' '}
                decrypt the private data. Each share is encrypted to the key of its holder.
              </p>
            )}
            {!holders.length && (
              <p className="s-attention">
                No active member holds a share. After a disaster, the private data cannot be recovered.
              </p>
            )}
            {threshold !== undefined && holders.length > 1 && holders.length <= threshold && (
              <p className="s-attention">
                If one holder loses the key, recovery is impossible. Add a holder, or lower the threshold.
              </p>
            )}
          </div>
          <Table
            label="Holders of recovery shares"
            rows={[...holders].sort((a, b) => memberName(a, a.memberId).localeCompare(memberName(b, b.memberId)))}
            id={m => m.memberId}
            empty={<EmptyState slim>Nobody holds a share.</EmptyState>}
            columns={[
              { kind: 'name', name: 'Holder', value: m => memberName(m, m.memberId) },
              { kind: 'identifier', name: 'Member', value: m => m.memberId },
              {
                kind: 'text',
                name: 'Key',
                value: m => {
                  const k = held.find(x => x.memberId === m.memberId)
                  return !k
                    ? 'elsewhere'
                    : k.decrypter
                      ? 'in this browser'
                      : 'signing key here, encryption key elsewhere'
                },
              },
            ]}
          />
        </Panel>
      )}
      <details className="how">
        <summary>Details, and the command line</summary>
        <div className="stack">
          {q.data ? (
            <Facts
              rows={[
                ['Recoveries', q.data.recovery_count],
                ['Resumed from', q.data.recovered_after || '–'],
                [
                  'Decrypted',
                  q.data.recovery_target_seqno
                    ? `${q.data.last_recovered_seqno ?? 0} of ${q.data.recovery_target_seqno}`
                    : '–',
                ],
              ]}
            />
          ) : (
            <p className="muted">{q.data === null ? 'This service has never been recovered.' : 'No node responds.'}</p>
          )}
          <Cli line={commands.recoveryStatus(n.status.appUri)} />
        </div>
      </details>
      {proposing && (
        <SignDialog
          network={n.name}
          title="Propose to open the recovered service"
          open
          onClose={() => setProposing(undefined)}
          make={() => toSign('proposal', proposing)}
          onDone={r => go(at((r.body as api.Proposal).proposalId))}
        >
          <p className="prose">
            The proposal contains the previous and the new identity. With their votes, members accept that the service
            resumes from transaction {q.data?.recovered_after} <Mark kind="reported" />.
          </p>
        </SignDialog>
      )}
      {share && (
        <SubmitShare
          n={n}
          by={share}
          threshold={threshold}
          onClose={() => setShare(undefined)}
          onDone={r => {
            setShare(undefined)
            setDone((r.body as { message?: string }).message ?? 'Recovery share submitted.')
            void q.refetch()
          }}
        />
      )}
    </>
  )
}

function LostNodes({ n, why }: { n: api.Network; why: string }) {
  const nodes = (n.status.nodes ?? []).filter(s => s.role !== 'Retired')
  return (
    <>
      <Notice tone="failed">
        <p>
          <b>The network has lost its quorum</b>
        </p>
        <p>{why}. Writes fail.</p>
      </Notice>
      <Panel flush title="What is lost">
        <Table
          label="Nodes"
          rows={nodes}
          id={s => String(s.ordinal)}
          columns={[
            { kind: 'name', name: 'Node', value: s => `Node ${s.ordinal}`, width: 110 },
            {
              kind: 'status',
              name: 'State',
              value: s => (s.health === 'Ok' ? ['healthy', 'Runs'] : ['failed', 'Lost']),
              width: 110,
            },
            { kind: 'text', name: 'Why', cell: s => <Reason text={s.reason} /> },
            {
              kind: 'text',
              name: 'Can it return?',
              width: 260,
              value: s =>
                s.health === 'Ok'
                  ? '–'
                  : /^ended|^nothing/.test(s.reason ?? '')
                    ? 'No, its process has ended'
                    : 'Perhaps, it does not respond',
            },
          ]}
        />
      </Panel>
    </>
  )
}

interface Person {
  name: string
  done: boolean
}
const People = ({ all }: { all: Person[] }) => (
  <ul className="people">
    {all.map(p => (
      <li key={p.name}>
        <Glyph tone={p.done ? 'healthy' : 'stopped'} /> {p.name}
        <span className="sr">{p.done ? ' has done it' : ' has not done it yet'}</span>
      </li>
    ))}
  </ul>
)

// Steps is the way to the open service. The present step has the action.
function Steps({
  n,
  lost,
  next,
  members,
  recovery,
  ballots,
  threshold,
  holders,
  changed,
  action,
}: {
  n: api.Network
  lost: boolean
  next?: Next
  members: api.Member[]
  recovery?: Recovering
  ballots?: Record<string, string>
  threshold?: number
  holders: api.Member[]
  changed: boolean
  action?: ReactNode
}) {
  const names = (all: api.Member[], isDone: (m: api.Member) => boolean): Person[] =>
    all.map(m => ({ name: memberName(m, m.memberId), done: isDone(m) })).sort((a, b) => a.name.localeCompare(b.name))
  const people = members.filter(m => m.status === 'Active' && !isOperator(m))
  const byMembers = holders.some(m => !isOperator(m)) || !members.length
  const status = recovery?.service_status
  const now = lost
    ? 0
    : !recovery || status === 'Open'
      ? 1
      : status === 'Recovering'
        ? 2
        : next?.act === 'share'
          ? 3
          : 4
  const steps: { who: string; title: string; text: ReactNode; people?: Person[] }[] = [
    {
      who: 'Operator',
      title: 'Recover the network',
      text: 'The lost nodes are abandoned. The service restarts from the longest ledger that is left, at the same address. If enough nodes return before that, it resumes by itself.',
    },
    { who: 'Managed service', title: 'New nodes start', text: 'They read the ledger up to its last signature.' },
    ...(byMembers
      ? [
          {
            who: 'Each member',
            title: 'Vote to open the service',
            text: 'The service has a new identity. A majority of the members confirms that it continues the old service.',
            people: names(people, m => now > 2 || !!ballots?.[m.memberId]),
          },
          {
            who: threshold ? `Any ${threshold} of the ${count(holders.length, 'holder')}` : 'Holders of shares',
            title: 'Submit the recovery shares',
            text: 'The shares decrypt the private data.',
            people: names(holders, m => now > 3 || !!recovery?.members?.[m.memberId]),
          },
        ]
      : []),
    {
      who: 'Managed service',
      title: 'The service opens',
      text: 'It decrypts the private data, starts the missing nodes, and accepts writes again.',
    },
  ]
  const at = byMembers ? now : Math.min(now, 2)
  return (
    <Panel title="The way to the open service">
      <ol className="way">
        {steps.map((s, i) => {
          const tone: Tone =
            i < at ? 'healthy' : i > at ? 'stopped' : lost || next?.who.length ? 'attention' : 'working'
          return (
            <li key={s.title} aria-current={i === at ? 'step' : undefined}>
              <Glyph tone={tone} />
              <div className="tight">
                <p>
                  <b>{s.title}</b> <span className="tag">{s.who}</span>{' '}
                  {i < at && <span className="small muted">done</span>}
                </p>
                {i >= at && <p className="muted">{s.text}</p>}
                {s.people && s.people.length > 0 && i >= at && <People all={s.people} />}
                {i === at && next?.text && <p>{next.text}</p>}
                {i === at && next && next.who.length > 0 && (
                  <p>
                    Waiting for: <b>{next.who.join(', ')}</b>
                  </p>
                )}
                {i === at && lost && (
                  <div className="row">
                    <RecoverButton n={n} />
                  </div>
                )}
                {i === at && action && (changed ? action : <div className="row">{action}</div>)}
                {i === at && at === 1 && n.operation && <OperationSteps op={n.operation} />}
              </div>
            </li>
          )
        })}
      </ol>
      {n.operation && (
        <p className="small">
          <Status tone="working">
            <Link href={`/operations/${n.operation.id}`}>Follow the operation</Link>
          </Status>
        </p>
      )}
    </Panel>
  )
}

const RecoverButton = ({ n }: { n: api.Network }) => (
  <Act
    danger
    primary
    stay
    intent={recover(n)}
    confirm={
      <>
        <p>
          The lost nodes are abandoned, and the remaining nodes are stopped. The service restarts from the longest
          ledger, at the same address.
        </p>
        <p>
          <b>Committed transactions can be lost:</b> the service continues without those that are only on disks that
          cannot be read now. Such disks are kept until you delete them.
        </p>
        <p>
          <b>The service gets a new identity.</b> Its clients need the new service certificate, and this browser asks
          you to compare the fingerprint.
        </p>
        <p>
          Members then vote to open the service and submit their recovery shares. This page leads them. If no member
          holds a share, the service opens by itself.
        </p>
        {n.operation && <p>This cancels the running operation ({n.operation.kind}).</p>}
      </>
    }
  >
    Abandon the lost nodes and recover
  </Act>
)

// Reason says why a node is lost. The end of its log is seldom the cause, so it is less prominent.
function Reason({ text }: { text?: string }) {
  const [why, line] = (text || '–').split(/; its log ends with: (.*)/s)
  return (
    <>
      {why}
      {line && (
        <span className="clip small muted" title={line}>
          Last log line: {line}
        </span>
      )}
    </>
  )
}
