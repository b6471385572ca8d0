import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link, useLocation, useSearch } from 'wouter'
import { Problem, offset } from '../../api/http'
import {
  metrics,
  span,
  type Measurements,
  type MetricEvent,
  type Metrics as Recorded,
  type Series as Values,
} from '../../api/running'
import * as commands from '../../commands'
import { Plot, RangePicker, ranges, type Range, type Series } from '../../ui/plot'
import {
  Button,
  Cli,
  Dialog,
  EmptyState,
  Field,
  Loading,
  Notice,
  Panel,
  ProblemView,
  Segments,
  Table,
  Title,
  dateTime,
  duration,
} from '../../ui/ui'
import { Crumb, type PageProps } from '../../network/page'
import { QuorumLostNotice } from '../../network/quorum_lost'

// One plot: the series of the whole network, or one series for each node.
interface What {
  title: string
  unit: string
  all: [name: string, of: (m: Measurements) => Values | undefined][]
  node?: (m: Measurements) => Values
}

const percent = (v: Values) => v.map(x => (x === null ? null : x * 100))
const succeeded = (m: Measurements) =>
  m.requests.map((v, i) =>
    v === null ? null : Math.max(0, v - (m.rejected[i] ?? 0) - (m.refused[i] ?? 0) - (m.failed[i] ?? 0)),
  )
const plots: What[] = [
  {
    title: 'Requests',
    unit: '/s',
    node: m => m.requests,
    all: [
      ['succeeded', succeeded],
      ['rejected (4xx)', m => m.rejected],
      ['refused, to retry (429, 503, 504)', m => m.refused],
      ['failed (5xx)', m => m.failed],
    ],
  },
  {
    title: 'Latency',
    unit: 'ms',
    node: m => m.latency99,
    all: [
      ['half of the requests', m => m.latency50],
      ['99 %', m => m.latency99],
    ],
  },
  { title: 'Committed writes', unit: '/s', all: [['writes', m => m.writes]] },
  { title: 'Available', unit: '%', node: m => percent(m.available), all: [['network', m => percent(m.available)]] },
  { title: 'CPU cores in use', unit: '', node: m => m.cpu, all: [['all nodes', m => m.cpu]] },
  { title: 'Memory', unit: 'bytes', node: m => m.memoryBytes, all: [['all nodes', m => m.memoryBytes]] },
  {
    title: 'Disk in use',
    unit: '%',
    node: m => percent(m.diskUsed),
    all: [['fullest disk', m => percent(m.diskUsed)]],
  },
  { title: 'Size of the ledger', unit: 'bytes', node: m => m.ledgerBytes, all: [['ledger', m => m.ledgerBytes]] },
]

const seriesOf = (w: What, d: Recorded, each: boolean): Series[] =>
  each && w.node && d.nodes?.length
    ? d.nodes.map(n => ({ name: `node ${n.node}`, values: w.node!(n) }))
    : w.all.map(([name, of]) => ({ name, values: of(d.network) ?? [] }))

export function Metrics({ n }: PageProps) {
  const [path, go] = useLocation()
  const params = new URLSearchParams(useSearch())
  const range = ranges.includes(params.get('range') as Range) ? (params.get('range') as Range) : '1h'
  const own =
    Number(params.get('from')) && Number(params.get('to'))
      ? { from: Number(params.get('from')), to: Number(params.get('to')) }
      : undefined
  const each = params.get('by') === 'node'
  const [choosing, setChoosing] = useState(false)
  const set = (to: Record<string, string>) => {
    const p = new URLSearchParams(params)
    for (const [k, v] of Object.entries(to)) v ? p.set(k, v) : p.delete(k)
    go(`${path}${p.size ? `?${p}` : ''}`)
  }
  const zoom = (from: number, to: number) =>
    set({ range: '', from: String(Math.floor(from)), to: String(Math.ceil(Math.max(to, from + 60))) })
  const q = useQuery({
    queryKey: ['metrics', n.name.toLowerCase(), own?.from, own?.to, range, each],
    queryFn: () => {
      const to = own?.to ?? (Date.now() + offset) / 1000
      return metrics(n.name, own?.from ?? to - span(range), to, 600, each)
    },
    refetchInterval: own ? false : span(range) > 86400 ? 300_000 : 10_000,
    placeholderData: old => old,
  })
  const d = q.data
  const [from, to] = d ? [Date.parse(d.from) / 1000, Date.parse(d.to) / 1000] : [0, 0]
  const events = (d?.events ?? []).map(e => ({ at: Date.parse(e.at) / 1000, text: e.text }))
  const empty = d && !d.network.requests.some(v => v !== null) && !d.network.available.some(v => v !== null)
  const none = q.error instanceof Problem && q.error.code === 'NoMetrics'
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Metrics</Title>
      <QuorumLostNotice n={n} />
      <div className="row">
        <RangePicker value={own ? ('' as Range) : range} onChange={r => set({ range: r, from: '', to: '' })} />
        <Button onPress={() => setChoosing(true)}>
          {own ? `${dateTime(own.from * 1000)} to ${dateTime(own.to * 1000)}` : 'Other time…'}
        </Button>
        {own && (
          <Button kind="quiet" onPress={() => set({ from: '', to: '' })}>
            Back to now
          </Button>
        )}
        <Segments
          label="Values"
          value={each ? 'node' : 'all'}
          onChange={v => set({ by: v === 'node' ? v : '' })}
          options={[
            { value: 'all', name: 'Network' },
            { value: 'node', name: 'Each node' },
          ]}
        />
      </div>
      {q.isLoading && <Loading what="the metrics" />}
      {none ? (
        <Panel>
          <EmptyState icon="metrics" title="No metrics are recorded">
            This service does not record metrics. Prometheus can read them, see below.
          </EmptyState>
        </Panel>
      ) : q.error ? (
        <ProblemView error={q.error} retry={() => void q.refetch()} />
      ) : null}
      {empty && (
        <Notice tone="info">
          Nothing was recorded in this time. The managed service measures every 10 s while it runs, and keeps the
          metrics for 30 days.
        </Notice>
      )}
      {!empty && !!d?.availability?.unknownSeconds && (
        <Notice tone="info">
          Availability is unknown for {duration(d.availability.unknownSeconds)} of this time: the managed service was
          off, or could not measure. That time does not count as available.
        </Notice>
      )}
      {d && !none && (
        <>
          <div className="cols equal">
            {plots.map(w => (
              <Plot
                key={w.title}
                title={each && w.title === 'Latency' ? 'Latency of 99 %' : w.title}
                unit={w.unit}
                times={d.times}
                series={seriesOf(w, d, each)}
                events={events}
                from={from}
                to={to}
                onZoom={zoom}
              />
            ))}
          </div>
          <p className="small muted">
            One value for each {duration(d.step)}. Latency is an estimate, and has values only where there were
            requests. Drag over a plot to see that time alone.
          </p>
          <Events n={n.name} events={d.events} />
        </>
      )}
      <details className="how">
        <summary>On the command line, and for Prometheus</summary>
        <div className="stack">
          <Cli line={commands.networkMetrics(n, own ? '24h' : range)} />
          <Cli line={commands.metrics(location.origin)} label="For Prometheus" />
        </div>
      </details>
      <OwnRange open={choosing} onClose={() => setChoosing(false)} onChoose={zoom} />
    </>
  )
}

const kinds: Record<string, string> = {
  election: 'Election',
  application: 'Deployment',
  incident: 'Incident',
  operation: 'Operation',
}

function Events({ n, events }: { n: string; events: MetricEvent[] }) {
  return (
    <Panel flush title="Events in this time">
      <Table
        label="Events"
        rows={[...events].reverse()}
        id={e => e.at + e.kind + e.text}
        empty={<EmptyState slim>No elections, deployments, incidents or operations in this time.</EmptyState>}
        columns={[
          { kind: 'time', name: 'Time', value: e => e.at },
          { kind: 'text', name: 'Kind', width: 120, value: e => kinds[e.kind] ?? e.kind },
          {
            kind: 'text',
            name: 'What',
            value: e => e.text,
            cell: e =>
              e.incident ? (
                <Link href={`/networks/${n}/incidents/${e.incident}`}>{e.text}</Link>
              ) : e.operation ? (
                <Link href={`/operations/${e.operation}`}>{e.text}</Link>
              ) : (
                e.text
              ),
          },
        ]}
      />
    </Panel>
  )
}

const local = (s: number) => new Date(s * 1000 - new Date().getTimezoneOffset() * 60e3).toISOString().slice(0, 16)

function OwnRange({
  open,
  onClose,
  onChoose,
}: {
  open: boolean
  onClose: () => void
  onChoose: (from: number, to: number) => void
}) {
  const now = Date.now() / 1000
  const [from, setFrom] = useState(local(now - 7200))
  const [to, setTo] = useState(local(now))
  const [a, b] = [Date.parse(from) / 1000, Date.parse(to) / 1000]
  const bad = !(a < b)
    ? 'The end must be after the beginning.'
    : a < now - 30 * 86400
      ? 'Metrics are kept for 30 days.'
      : ''
  return (
    <Dialog title="Time range" open={open} onClose={onClose}>
      <Field label="From" kind="datetime-local" value={from} onChange={setFrom} />
      <Field label="To" kind="datetime-local" value={to} onChange={setTo} error={bad} />
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          disabled={!!bad}
          onPress={() => {
            onChoose(a, b)
            onClose()
          }}
        >
          Show
        </Button>
      </div>
    </Dialog>
  )
}
