// The last hour in four tiles.
import { useQuery } from '@tanstack/react-query'
import type { ComponentProps } from 'react'
import * as api from '../../api/portal'
import { outage, paused, stale } from '../../network/state'
import { ReadState, Stat, Stats, count, dateTime, duration, number, timeOf, type Points } from '../../ui/ui'

type Tile = ComponentProps<typeof Stat>

const known = (p: Points = []) => p.filter(v => v !== null)

// total turns rates into a number of requests. It is an estimate, because a step may be measured only in part.
function total(rates: Points | undefined, seconds: number): number | undefined {
  if (!known(rates).length) return undefined
  const sum = known(rates).reduce((a, b) => a + b, 0)
  return sum > 0 ? Math.max(1, Math.round(sum * seconds)) : 0
}

// readable gives a low rate by the minute: 0.033 /s is 2 /min.
const readable = (rate?: number): [number | undefined, string] =>
  rate && rate < 1 ? [rate * 60, '/min'] : [rate, '/s']

// current returns the present value of a series. Its last step may not be measured yet.
const current = (p: Points = []) => known(p.slice(-2)).at(-1)

// availability puts the state before the measurements, which lag behind it.
function availability(n: api.Network, r: api.MetricRange | undefined, old: boolean): Tile {
  const tile = { label: 'Availability', points: r?.network.available ?? [] }
  const down = outage(n)
  if (old || stale(n)) return { ...tile, value: 'Unknown' }
  if (paused(n)) return { ...tile, value: 'Paused' }
  if (down) {
    const since = timeOf(down.since)
    return {
      ...tile,
      value: 'Down',
      note: since && `since ${dateTime(since)}`,
      points: [...tile.points, 0],
      tone: 'failed',
    }
  }
  const { servedSeconds = 0, downSeconds = 0, unknownSeconds = 0 } = r?.availability ?? {}
  const seconds = servedSeconds + downSeconds + unknownSeconds
  const open = n.status.conditions?.some(c => c.type === 'Available' && c.status === 'True')
  if (!seconds) return { ...tile, note: r && (open ? 'not measured yet' : 'not open yet') }
  if (!open || unknownSeconds === seconds) return { ...tile, value: 'Unknown' }
  const share = servedSeconds / seconds
  return {
    ...tile,
    value: Math.floor(share * 10000) / 100,
    unit: '%',
    note: unknownSeconds ? `or more: ${duration(unknownSeconds)} of the last hour are unknown` : 'of the last hour',
    tone: downSeconds / seconds > 0.001 ? 'failed' : unknownSeconds ? undefined : 'healthy',
  }
}

export function tilesOf(n: api.Network, r?: api.MetricRange, old = false): Tile[] {
  const m = r?.network
  const stopped = paused(n) || !!outage(n)
  const writes = known(m?.writes)
  const failed = m?.failed.map((v, i) => (v === null ? null : v + (m.refused[i] ?? 0))) ?? []
  const errors = total(failed, r?.step ?? 0)
  const rejected = total(m?.rejected, r?.step ?? 0)
  const [rate, unit] = readable(current(m?.writes))
  const sizes = known(m?.ledgerBytes)
  const grown = sizes.length > 1 ? sizes.at(-1)! - sizes[0]! : 0
  const sizedAt = r?.times.filter((_, i) => r.network.ledgerBytes[i] !== null).at(-1)
  return [
    availability(n, r, old),
    {
      label: 'Writes',
      value: stopped ? null : rate,
      unit,
      note: writes.some(Boolean)
        ? `up to ${number(...readable(Math.max(...writes)))} in the last hour`
        : writes.length
          ? 'none in the last hour'
          : 'in the last hour',
      points: m?.writes ?? [],
    },
    {
      label: 'Errors',
      value: stopped ? null : errors,
      note: stopped
        ? 'requests that reach no node are not counted'
        : `${errors || rejected ? 'estimated for' : 'in'} the last hour${rejected ? `, and ${count(rejected, 'request')} rejected` : ''}`,
      points: failed,
      tone: errors ? 'failed' : undefined,
    },
    {
      label: 'Ledger',
      value: sizes.at(-1),
      unit: 'bytes',
      note:
        sizedAt && (stopped || current(m?.ledgerBytes) === undefined)
          ? `measured at ${dateTime(sizedAt * 1000, 'time')}`
          : grown > 0
            ? `${number(grown, 'bytes')} more in the last hour`
            : 'on each node',
      points: m?.ledgerBytes ?? [],
    },
  ]
}

export function Numbers({ n, old }: { n: api.Network; old: boolean }) {
  const q = useQuery({
    queryKey: ['measurements', n.name.toLowerCase(), 'hour'],
    queryFn: () => api.measurements(n.name),
    refetchInterval: 10e3,
    retry: false,
  })
  return (
    <div className="stack health">
      {!old && <ReadState q={q} />}
      <Stats label="The last hour">
        {tilesOf(n, q.data, old).map(tile => (
          <Stat key={tile.label} {...tile} href={`/networks/${n.name}/metrics`} />
        ))}
      </Stats>
    </div>
  )
}
