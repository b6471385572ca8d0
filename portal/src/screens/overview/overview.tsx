import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import {
  Address,
  Badge,
  Button,
  Cli,
  EmptyState,
  Facts,
  Glyph,
  Loading,
  Notice,
  Panel,
  ProblemView,
  Stat,
  Stats,
  Time,
  Title,
  count,
  download,
  number,
  plain,
  type Points,
  type Tone,
} from '../../ui/ui'
import type { Action } from '../../intents'
import { inWords } from '../../words'
import { useMembers } from '../../network/members'
import { QuorumLostNotice } from '../../network/quorum_lost'
import type { PageProps } from '../../network/page'
import { OperationSteps } from '../../network/operation_steps'
import {
  attention,
  certificateDays,
  kindWords,
  operationState,
  ready,
  stateOf,
  type Attention,
} from '../../network/state'
import { TrustPanel } from './trust_panel'

export function Overview({ n, trust }: PageProps) {
  const up = ready(n) > 0
  const [tone, word] = stateOf(n)
  return (
    <>
      <Title crumb={<Link href="/networks">Networks</Link>} state={<Badge tone={tone}>{word}</Badge>}>
        {n.name}
      </Title>
      <QuorumLostNotice n={n} />
      <Numbers n={n} />
      {n.operation && (
        <Panel title={<Link href={`/operations/${n.operation.id}`}>{kindWords(n.operation.kind)} is running</Link>}>
          <OperationSteps op={n.operation} />
        </Panel>
      )}
      <Tasks n={n} up={up} />
      <div className="cols">
        <div className="stack wide">
          <Service n={n} up={up} />
          <Recent n={n} />
        </div>
        <TrustPanel n={n} trust={trust} up={up} />
      </div>
    </>
  )
}

const known = (p: Points = []) => p.filter(v => v !== null)
const mean = (p?: Points) => {
  const k = known(p)
  return k.length ? k.reduce((a, b) => a + b, 0) / k.length : undefined
}
const last = (p?: Points) => known(p).at(-1)

// served leaves out what was before the first member could use a network that is younger than the
// period: that is no outage.
function served(n: api.Network, r: api.MetricRange): api.Measurements {
  if (Date.parse(n.createdAt) < Date.parse(r.from)) return r.network
  const first = r.network.available.findIndex(v => v !== null && v > 0.999)
  return { ...r.network, available: first < 0 ? [] : r.network.available.slice(first) }
}

// Numbers are the last hour in four tiles.
function Numbers({ n }: { n: api.Network }) {
  const q = useQuery({
    queryKey: ['measurements', n.name.toLowerCase(), 'hour'],
    queryFn: () => api.measurements(n.name, { points: 180 }),
    refetchInterval: 20e3,
    retry: false,
  })
  const m = q.data && served(n, q.data)
  const at = `/networks/${n.name}/metrics`
  if (q.error) return <Notice tone="attention">The numbers of the last hour are missing. {q.error.message}</Notice>
  const failed = m?.failed.map((v, i) => (v === null ? null : v + (m.refused[i] ?? 0)))
  const errors = mean(failed)
  const rejected = mean(m?.rejected)
  const available = mean(m?.available)
  // The measurements lag behind the state.
  const down = available !== undefined && n.status.conditions?.some(c => c.type === 'Available' && c.status === 'False')
  const up = n.status.conditions?.some(c => c.type === 'Available' && c.status === 'True')
  const sizes = known(m?.ledgerBytes)
  const grown = sizes.length > 1 ? sizes.at(-1)! - sizes[0]! : 0
  return (
    <Stats label="The last hour">
      <Stat
        label="Availability"
        value={available === undefined ? null : Math.floor(available * 10000) / 100}
        unit="%"
        note={
          m && available === undefined
            ? up
              ? 'not measured yet'
              : 'not open yet'
            : down
              ? 'of the last hour; not available now'
              : 'of the last hour'
        }
        points={m?.available ?? []}
        tone={down || (available !== undefined && available < 0.999) ? 'failed' : 'healthy'}
        href={at}
      />
      <Stat
        label="Writes"
        value={last(m?.writes)}
        unit="/s"
        note={
          known(m?.writes).length
            ? `up to ${number(Math.max(...known(m?.writes)), '/s')} in the last hour`
            : 'in the last hour'
        }
        points={m?.writes ?? []}
        href={at}
      />
      <Stat
        label="Errors"
        value={errors}
        unit="/s"
        note={rejected ? `and ${number(rejected, '/s')} requests rejected` : 'in the last hour'}
        points={failed ?? []}
        tone={errors ? 'failed' : undefined}
        href={at}
      />
      <Stat
        label="Ledger"
        value={last(m?.ledgerBytes)}
        unit="bytes"
        note={grown > 0 ? `${number(grown, 'bytes')} more in the last hour` : 'on each node'}
        points={m?.ledgerBytes ?? []}
        href={at}
      />
    </Stats>
  )
}

// openProposals returns what the open proposals do, in words.
async function openProposals(network: string) {
  const open = (await api.proposals(network)).filter(p => p.proposalState === 'Open').slice(0, 10)
  return Promise.all(
    open.map(async p => {
      const path = `gov/members/proposals/${p.proposalId}/actions`
      const actions = await api.node<{ actions?: Action[] }>(network, path).then(
        r => r.body.actions ?? [],
        () => [],
      )
      const title = actions.map(a => inWords(a) ?? plain(a.name)).join('. ')
      return { id: p.proposalId, votes: p.ballotCount, title: title || `Proposal ${p.proposalId.slice(0, 8)}` }
    }),
  )
}

// Tasks lists what needs action, or says that nothing does.
function Tasks({ n, up }: { n: api.Network; up: boolean }) {
  const at = `/networks/${n.name}`
  const proposals = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'open proposals'],
    queryFn: () => openProposals(n.name),
    enabled: up,
  })
  const { held, members } = useMembers(n.name)
  const all: Attention[] = [
    ...held
      .filter(k => members.find(m => m.memberId === k.memberId)?.status === 'Accepted')
      .map(k => ({
        tone: 'attention' as Tone,
        text: `Member ${k.label} is not active`,
        to: `${at}/members`,
        action: 'Activate',
      })),
    ...(proposals.data ?? []).map(p => ({
      tone: 'attention' as Tone,
      text: `${p.title} (${p.votes ? count(p.votes, 'vote') : 'no votes'} yet)`,
      to: `${at}/proposals/${p.id}`,
      action: 'Review and vote',
    })),
    ...attention(n),
  ]
  if (up && proposals.error) all.push({ tone: 'unknown', text: `Open votes are not known. ${proposals.error.message}` })
  return (
    <Panel title="Action required">
      <ul className="steps">
        {all.map((a, i) => (
          <li key={i}>
            <Glyph tone={a.tone} />
            <span className="body">{a.text}</span>
            {a.to && <Link href={a.to}>{a.action}</Link>}
          </li>
        ))}
        {!all.length && !proposals.isLoading && (
          <li>
            <Glyph tone="healthy" />
            <span className="body">
              Nothing to do. {ready(n)} of {n.nodeCount} nodes are ready.
            </span>
            <span />
          </li>
        )}
      </ul>
      {!all.length && proposals.isLoading && <Loading what="the open votes" />}
    </Panel>
  )
}

function Service({ n, up }: { n: api.Network; up: boolean }) {
  const info = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'info'],
    queryFn: () => api.node<{ serviceStatus?: string; status?: string }>(n.name, 'gov/service/info'),
    enabled: up,
  })
  const url = n.status.appUri ?? ''
  const days = certificateDays(n)
  const status = info.data?.body.serviceStatus ?? info.data?.body.status
  return (
    <Panel
      title="Service"
      actions={
        <Button
          disabled={!n.status.serviceCertificate}
          onPress={() => download('service_cert.pem', n.status.serviceCertificate!)}
        >
          Download service_cert.pem
        </Button>
      }
    >
      <Facts
        rows={[
          [
            'Application',
            url ? <Address value={url} label="the address" /> : <span className="muted">not available</span>,
          ],
          [
            'Identity service',
            <Address
              value={n.status.identityServiceUri || `${location.origin}/ledgerIdentity/${n.name}`}
              label="the address of the identity service"
            />,
          ],
          [
            'Status',
            status ? (
              status.replace(/([a-z])([A-Z])/g, (_, a: string, b: string) => `${a} ${b.toLowerCase()}`)
            ) : (
              <span className="muted">{!up ? 'no node responds' : info.error ? 'not known' : '…'}</span>
            ),
          ],
          [
            'Nodes',
            <Link href={`/networks/${n.name}/nodes`}>
              {ready(n)} of {n.nodeCount} ready
            </Link>,
          ],
          ['Certificates', days === undefined ? '–' : `${count(days, 'day')} left`],
          [
            'Last backup',
            <Link href={`/networks/${n.name}/backups`}>
              <Time at={n.status.lastBackup?.at} />
            </Link>,
          ],
        ]}
      />
      <details className="how">
        <summary>First request</summary>
        <Cli line={commands.showService(url)} />
      </details>
    </Panel>
  )
}

// Recent lists what was done to the network last.
function Recent({ n }: { n: api.Network }) {
  const q = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'operations'],
    queryFn: () => api.operations(n.name),
  })
  return (
    <Panel title="Latest operations" actions={<Link href={`/networks/${n.name}/settings`}>All operations</Link>}>
      {q.isLoading && <Loading what="the operations" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && !q.data.length && <EmptyState slim>No operations.</EmptyState>}
      <ul className="steps">
        {q.data?.slice(0, 5).map(o => (
          <li key={o.id}>
            <Glyph tone={operationState(o)[0]} />
            <span className="body">
              <Link href={`/operations/${o.id}`}>{kindWords(o.kind)}</Link>{' '}
              <span className="muted">by {nameOf(o.requestedBy)}</span>
            </span>
            <span className="small muted">
              <Time at={o.startedAt} />
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
