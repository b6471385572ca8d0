import { expect, test } from 'vitest'
import { Problem } from './api/http'
import type { Backup, Incident, MetricRange, Network } from './api/portal'
import { stateOf } from './screens/operate/backup_table'
import { lossOf } from './screens/operate/backups'
import { timelineOf, writes } from './screens/monitor/incidents'
import { type LogLine, matches, merge } from './screens/monitor/logs'
import { fetchAll } from './screens/verify/whole_ledger'
import { tilesOf } from './screens/overview/numbers'
import { number } from './ui/format'
import { isolated, measured } from './ui/series'

const at = (s: number) => new Date(Date.UTC(2026, 11, 1, 12, 0, s)).toISOString()

test('the timeline of an incident is in order of time', () => {
  const i: Incident = {
    id: 1,
    beganAt: at(0),
    noticedAt: at(1),
    electedAt: at(2),
    primary: 2,
    writesStoppedAt: at(0),
    writesResumedAt: at(3),
    endedAt: at(9),
    nodes: [{ ordinal: 0, role: 'Primary', at: at(0), why: 'killed by SIGKILL' }],
    steps: [{ name: 'StartNode (Join)', status: 'Succeeded', startedAt: at(4), endedAt: at(5) }],
  }
  expect(timelineOf(i).map(m => m.title)).toEqual([
    'Node 0 lost. It was the primary',
    'Writes stopped',
    'Noticed by the managed service',
    'Node 2 is the new primary',
    'Writes work again',
    'Start a node that joins',
    'The network is whole again',
  ])
  expect(writes(i)).toBe('failed for 3 s')
  expect(writes({ ...i, writesStoppedAt: undefined })).toBe('not interrupted')
  expect(writes({ ...i, writesStoppedAt: undefined, unobserved: true })).toBe('unknown')
  expect(writes({ ...i, unobserved: true })).toContain('(estimated)')
})

test('the data at risk is what the last backup lacks', () => {
  const n = (seqno: number, lastBackup?: Partial<Backup>) =>
    ({ status: { nodes: [{ ordinal: 0, seqno }], lastBackup } }) as unknown as Network
  const now = Date.parse(at(0))
  expect(lossOf(n(10), now).text).toBe('everything')
  expect(lossOf(n(10, { at: at(0), seqno: 10 }), now).text).toBe('nothing')
  expect(lossOf(n(1510, { at: at(0), seqno: 10 }), now).text).toBe('1,500 transactions')
  expect(lossOf(n(10, { at: at(0), seqno: 10, noRecoveryShares: true }), now).text).toBe('everything')
  const stopped = n(0, { at: at(0), seqno: 10 })
  expect(lossOf(stopped, now).text).toBe('not known')
  stopped.status.committedSeqno = 12
  expect(lossOf(stopped, now).text).toBe('2 transactions')
  stopped.status.conditions = [{ type: 'BackupRecent', status: 'Unknown', since: at(0) }]
  expect(lossOf(stopped, now).text).toBe('not known')
})

test('a damaged backup is not shown as verified', () => {
  const b: Backup = { share: 'b', at: at(0), verifiedAt: at(0), view: 2, seqno: 47 }
  expect(stateOf(b)).toEqual(['healthy', 'Up to 2.47'])
  expect(stateOf({ ...b, damage: 'a file is missing' })).toEqual(['failed', 'Damaged'])
})

test('files that nodes rename meanwhile are found under their new names', async () => {
  const chunk = (file: string) => ({ file, first: 1, last: 1, size_bytes: 1, committed: true })
  const lists = [
    ['ledger_1-5.committed', 'ledger_6'],
    ['ledger_1-5.committed', 'ledger_6-9.committed', 'ledger_10'],
  ]
  const asked: string[] = []
  const got = await fetchAll(
    async () => (lists.shift() ?? []).map(chunk),
    async f => {
      asked.push(f)
      if (f === 'ledger_6') throw new Problem(404, 'NotFetched', 'renamed')
      return new Blob([f])
    },
    () => {},
  )
  expect(got.files.map(f => f.name)).toEqual(['ledger_1-5.committed', 'ledger_6-9.committed', 'ledger_10'])
  expect(asked).toEqual(['ledger_1-5.committed', 'ledger_6', 'ledger_6-9.committed', 'ledger_10'])
  await expect(
    fetchAll(
      async () => [chunk('a')],
      async () => {
        throw new Problem(403, 'Forbidden', 'no')
      },
      () => {},
    ),
  ).rejects.toThrow('no')
})

test('log lines are selected by node, level and text', () => {
  const line = (more: Partial<LogLine>): LogLine => ({
    node: 0,
    time: at(0),
    level: 'info',
    text: 'JS execution complete',
    ...more,
  })
  const none = { text: '', level: '', node: '' }
  expect(matches(line({}), none)).toBe(true)
  expect(matches(line({}), { ...none, text: 'js exec' })).toBe(true)
  expect(matches(line({ source: 'a/Execute.go:7' }), { ...none, text: 'execute.go' })).toBe(true)
  expect([
    matches(line({}), { ...none, level: 'fail' }),
    matches(line({ level: 'fatal' }), { ...none, level: 'fail' }),
    matches(line({ level: '' }), { ...none, level: 'fail' }),
  ]).toEqual([false, true, true])
  expect(matches(line({}), { ...none, node: '1' })).toBe(false)
})

test('late log lines are put in order, and say from where to search again', () => {
  const lines = (...seconds: number[]) => seconds.map(s => ({ node: 0, time: at(s), level: 'info', text: '' }))
  const list = lines(1, 2, 5)
  expect(merge(list, lines(6))).toBe(3)
  expect(merge(list, lines(3, 7))).toBe(2)
  expect(list).toEqual(lines(1, 2, 3, 5, 6, 7))
})

test('an exception is an error at any level', () => {
  const line = { node: 0, time: at(0), level: 'info', text: 'a' }
  const errors = { text: '', level: 'fail', node: '' }
  expect([line, { ...line, exception: true }].map(l => matches(l, errors))).toEqual([false, true])
})

test('a single request is visible', () => {
  const values = [3, null, 1, 2, 3, null, 0, 4, null]
  expect(isolated(values, 1)).toEqual([0])
  expect(isolated(values, 2)).toEqual([0, 6, 7])
  expect(measured([...values.keys()], [{ values }, { values: [] }]).at(-1)).toBe(7)
  expect(number(1 / 3600, '/s')).toBe('0.00028 /s')
})

test('the tiles show no earlier value as the present one', () => {
  const shown = (status: string, writes: (number | null)[], runningState = 'Active') => {
    const n = { createdAt: at(0), status: { runningState, conditions: [{ type: 'Available', status }] } } as Network
    const network = { available: [1], writes, failed: [0], refused: [0], ledgerBytes: [9] }
    const availability = { servedSeconds: 10, downSeconds: 0, unknownSeconds: 0 }
    return tilesOf(n, { from: at(9), times: [1], network, availability } as MetricRange).map(t => t.value ?? '–')
  }
  expect(shown('True', [5, null])).toEqual([100, 5, 0, 9])
  expect(shown('True', [5, null, null])).toEqual([100, '–', 0, 9])
  expect(shown('False', [5])).toEqual(['Down', '–', '–', 9])
  expect(shown('False', [5], 'Paused')).toEqual(['Paused', '–', '–', 9])
  expect(shown('Unknown', [5])[0]).toBe('Unknown')
})

test('time without measurements does not count as available', () => {
  const n = { status: { conditions: [{ type: 'Available', status: 'True' }] } } as Network
  const network = { available: [1, null, 1], failed: [0], refused: [0], ledgerBytes: [9] }
  const availability = { servedSeconds: 900, downSeconds: 0, unknownSeconds: 300 }
  const [tile] = tilesOf(n, { times: [1], network, availability } as MetricRange)
  expect(tile).toMatchObject({ value: 75, tone: undefined, note: expect.stringContaining('unknown') })
})

test('rare errors are counted, and rare writes are given by the minute', () => {
  const network = { writes: [0, 1 / 30], failed: [0.1, null, 0], refused: [0, null, 1 / 30], ledgerBytes: [9] }
  const [, written, errors] = tilesOf({ status: {} } as Network, { step: 30, times: [1], network } as MetricRange)
  expect([written!.value, written!.unit]).toEqual([2, '/min'])
  expect([errors!.value, errors!.unit]).toEqual([4, undefined])
})
