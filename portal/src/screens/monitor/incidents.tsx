// Incidents: what a network lost, what was done, and how long writes failed.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'wouter'
import * as api from '../../api/portal'
import {
  Badge,
  EmptyState,
  Facts,
  Icon,
  Loading,
  Panel,
  ProblemView,
  ReadState,
  Table,
  Time,
  Title,
  dateTime,
  duration,
  plain,
  type IconName,
  type Tone,
} from '../../ui/ui'
import { QuorumLostNotice } from '../../network/quorum_lost'
import { Crumb, type PageProps } from '../../network/page'
import { stepWords } from '../../network/operation_steps'

const at = (t?: string) => (t && !t.startsWith('0001') ? Date.parse(t) : undefined)
const between = (a?: string, b?: string) => duration(Math.max(0, ((at(b) ?? Date.now()) - (at(a) ?? 0)) / 1000))
const names = (i: api.Incident) => `Lost ${i.nodes.map(s => `node ${s.ordinal}`).join(' and ')}`

// writes says how long writes failed.
export function writes(i: api.Incident): string {
  if (!at(i.writesStoppedAt)) return i.unobserved ? 'unknown' : 'not interrupted'
  return `failed for ${downtime(i)}${at(i.writesResumedAt) ? '' : ', still failing'}`
}
const downtime = (i: api.Incident): string =>
  between(i.writesStoppedAt, i.writesResumedAt) + (i.unobserved ? ' (estimated)' : '')
const stateOf = (i: api.Incident): [Tone, string] =>
  at(i.endedAt)
    ? ['healthy', 'Resolved']
    : at(i.writesStoppedAt) && !at(i.writesResumedAt)
      ? ['failed', 'Writes fail']
      : ['attention', 'Being repaired']

const useIncidents = (n: api.Network) =>
  useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'incidents'],
    queryFn: () => api.incidents(n),
    refetchInterval: 5000,
  })

export function Incidents({ n }: PageProps) {
  const q = useIncidents(n)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        lead="Times in which nodes were lost, and how the network was repaired. The last 100 are kept."
      >
        Incidents
      </Title>
      <QuorumLostNotice n={n} />
      {q.isLoading && <Loading what="the incidents" />}
      <ReadState q={q} />
      {q.data && (
        <Panel flush>
          <Table
            label="Incidents"
            rows={q.data}
            id={i => String(i.id)}
            href={i => `/networks/${n.name}/incidents/${i.id}`}
            empty={
              <EmptyState icon="healthy" title="No incidents">
                This network has never lost a node. If it does, you see here what happened, and what was done.
              </EmptyState>
            }
            columns={[
              { kind: 'name', name: 'What', words: true, value: names },
              { kind: 'status', name: 'State', value: stateOf, width: 150 },
              { kind: 'time', name: 'Began', value: i => i.beganAt },
              { kind: 'text', name: 'Writes', value: writes },
              {
                kind: 'text',
                name: 'Repaired after',
                value: i => (at(i.endedAt) ? between(i.beganAt, i.endedAt) : '–'),
                extra: true,
              },
            ]}
          />
        </Panel>
      )}
    </>
  )
}

interface Moment {
  t: number
  icon: IconName
  tone: Tone
  title: string
  text?: string
  took?: string
}

// timelineOf lists the moments of an incident in their order.
export function timelineOf(i: api.Incident): Moment[] {
  const out: Moment[] = []
  const add = (t: string | undefined, icon: IconName, tone: Tone, title: string, text?: string, took?: string) =>
    at(t) && out.push({ t: at(t)!, icon, tone, title, text, took })
  for (const s of i.nodes)
    add(
      s.at,
      'failed',
      'failed',
      `Node ${s.ordinal} lost${s.role === 'Primary' ? '. It was the primary' : ''}`,
      `${s.why[0]!.toUpperCase()}${s.why.slice(1)}.${s.said ? ` Last line of its log: ${plain(s.said)}` : ''}`,
    )
  add(i.writesStoppedAt, 'attention', 'failed', 'Writes stopped')
  add(i.noticedAt, 'search', 'working', 'Noticed by the managed service')
  add(i.electedAt, 'proposals', 'working', `Node ${i.primary} is the new primary`)
  for (const s of i.steps ?? [])
    add(
      s.startedAt,
      s.status === 'Failed' ? 'failed' : 'nodes',
      s.status === 'Failed' ? 'failed' : 'working',
      stepWords(s.name),
      s.message && plain(s.message),
      at(s.endedAt) ? between(s.startedAt, s.endedAt) : 'running',
    )
  add(
    i.writesResumedAt,
    'healthy',
    'healthy',
    'Writes work again',
    at(i.writesStoppedAt) ? `They failed for ${downtime(i)}.` : undefined,
  )
  add(i.endedAt, 'healthy', 'healthy', 'The network is whole again', 'All lost nodes were replaced.')
  return out
    .map((m, k) => ({ m, k }))
    .sort((a, b) => a.m.t - b.m.t || a.k - b.k)
    .map(x => x.m)
}

export function IncidentPage({ n, id }: PageProps & { id: string }) {
  const q = useIncidents(n)
  const i = q.data?.find(x => String(x.id) === id)
  const list = `/networks/${n.name}/incidents`
  const crumb = (
    <>
      <Crumb n={n} /> / <Link href={list}>Incidents</Link>
    </>
  )
  if (q.isLoading) return <Loading what="the incident" />
  if (!i) {
    return (
      <>
        <Title crumb={crumb}>Incident</Title>
        {q.error ? (
          <ProblemView error={q.error} retry={() => void q.refetch()} />
        ) : (
          <Panel>
            <EmptyState
              icon="incidents"
              title="No such incident"
              action={
                <Link className="button" href={list}>
                  All incidents
                </Link>
              }
            >
              The last 100 incidents of a network are kept.
            </EmptyState>
          </Panel>
        )}
      </>
    )
  }
  const [tone, text] = stateOf(i)
  const moments = timelineOf(i)
  const around = `?from=${Math.floor(at(i.beganAt)! / 1000) - 300}&to=${Math.ceil((at(i.endedAt) ?? Date.now()) / 1000) + 300}`
  return (
    <>
      <Title
        crumb={crumb}
        state={<Badge tone={tone}>{text}</Badge>}
        actions={
          <Link className="button" href={`/networks/${n.name}/metrics${around}`}>
            Metrics of this time
          </Link>
        }
      >
        {names(i)}
      </Title>
      <ReadState q={q} />
      {!at(i.endedAt) && <QuorumLostNotice n={n} />}
      <div className="cols wide-right">
        <Panel title="In short">
          <Facts
            rows={[
              [
                'Began',
                <>
                  {dateTime(i.beganAt)} · <Time at={i.beganAt} />
                </>,
              ],
              ['Writes', writes(i)],
              ['Repaired after', at(i.endedAt) ? between(i.beganAt, i.endedAt) : 'not yet'],
              ['Cause', [...new Set(i.nodes.map(s => s.why))].join('; ')],
            ]}
          />
        </Panel>
        <Panel title="What happened">
          <ol className="timeline">
            {moments.map((m, k) => (
              <li key={k} className={`s-${m.tone}`}>
                <Icon name={m.icon} />
                <div className="body">
                  <b>{m.title}</b>
                  {m.text && <p className="muted">{m.text}</p>}
                </div>
                <span className="when muted">
                  <time dateTime={new Date(m.t).toISOString()}>{dateTime(m.t, 'time')}</time>
                  {m.took && <span className="small">{m.took}</span>}
                </span>
              </li>
            ))}
          </ol>
        </Panel>
      </div>
    </>
  )
}
