import { NotReady, table } from 'synod:db'
import { app, expect, test } from 'synod:test'

const textKey = (row: { id: string; n?: number; text?: string }) => row.id
const store = (key: string, value: string) => ccf.kv.t.set(ccf.strToBuf(key), ccf.strToBuf(value))
const stored = (key: string) => ccf.kv.t.get(ccf.strToBuf(key))!

test('a plain table shares its map with other code', () => {
  const t = table('t', { textKey })
  store('a', '{"id":"a"}')
  t.put({ id: 'b' })
  expect(t.list().items).toEqual([{ id: 'a' }, { id: 'b' }])
  expect(ccf.bufToStr(stored('b'))).toBe('{"id":"b"}')
  expect(t.maintain().more).toBe(false)
  expect(ccf.kv['t#state'].size).toBe(0)
})

test('foreign values are not misread', () => {
  const t = table('t', { textKey })
  const forged = { 'synod:db': 1, version: 1, shares: {}, row: { id: 'b' } }
  store('a', JSON.stringify(forged))
  expect(t.get('a')).toEqual(forged)
  store('a', 'Secret')
  expect(() => t.get('a')).toThrow(/^A stored value is not JSON. Read it with ccf.kv.$/)
  store('a', '{"synod:db": 2}')
  expect(() => t.get('a')).toThrow('A newer synod:db')
})

test('a wrong upgrade throws, and put mends the row', () => {
  store('a', '{"id":"a"}')
  expect(() => table('t', { textKey, version: 2 }).get('a')).toThrow('Add upgrade[1]')
  expect(() => table('t', { textKey, upgrade: { 0: () => ({ id: 'a', n: 0 / 0 }) } }).get('a')).toThrow(TypeError)
  const t = table('t', { textKey, upgrade: { 0: () => ({ id: 'b' }) } })
  expect(() => t.get('a')).toThrow('another key')
  expect(t.maintain().more).toBe(true)
  expect(t.maintain).toThrow('another key')
  t.put({ id: 'a' })
  expect(t.maintain().more).toBe(false)
})

test('a changed function closes its view until the job has ended', () => {
  const first = table('t', { textKey, indexes: { n: r => r.n }, sums: { n: { by: () => [], of: r => r.n! } } })
  for (let n = 10; n < 50; n++) first.put({ id: `${n}`, n })
  const second = table('t', {
    textKey,
    indexes: { n: r => (r.n === 30 ? 0 : r.n) },
    sums: { n: { by: () => [], of: r => (r.n === 30 ? 0 : r.n!) } },
  })
  expect(second.sums.n.list).toThrow(NotReady)
  expect(() => second.by.n.list({ limit: 1 })).toThrow(NotReady)
  expect(second.maintain().more).toBe(false)
  expect(second.by.n.list().items[0].n).toBe(30)
  expect(second.sums.n.get([]).sum).toBe(1150)
})

test('a name that a build has numbered is no new definition', () => {
  table('t', { textKey, indexes: { a: ({ id }) => id, b: r => r.id, c: r => [r.id, 'a1'] } }).put({ id: 'a' })
  const t = table('t', { textKey, indexes: { a: ({ id: id2 }) => id2, b: r2 => r2.id, c: r => [r.id, 'a2'] } })
  expect([t.by.a.ready, t.by.b.ready, t.by.c.ready]).toEqual([true, true, false])
})

test('a step ends early with large rows', () => {
  for (const id of 'abc') table('t', { textKey }).put({ id, text: 'x'.repeat(100_000) })
  const t = table('t', { textKey, indexes: { id: textKey } })
  t.maintain()
  expect(t.progress()).toEqual({ phase: 'check', percent: 66 })
  t.maintain()
  expect(ccf.kv['t#by.id'].size).toBe(1)
})

test('feeds and past states have upgraded rows, and feeds lack the rewrites', () => {
  const t = table('t', { textKey, upgrade: { 0: (n, id) => ({ id, n }) } })
  const write = (map: string) => ({ map, key: ccf.strToBuf('a'), value: stored('a') })
  const changes = () => t.changes({ writes: [write('other'), write('t')] })
  store('a', '7')
  app.get('/monthly') // commits the test's writes
  expect(changes()).toEqual([{ key: 'a', row: { id: 'a', n: 7 } }])
  expect(t.at({ kv: { t: { get: () => ccf.strToBuf('6') } } }).get('a')).toEqual({ id: 'a', n: 6 })
  t.maintain()
  expect(changes()).toEqual([])
  t.put({ id: 'a', n: 8 })
  expect(changes()).toHaveLength(1)
  t.delete('a')
  expect(changes()).toEqual([{ key: 'a', row: undefined }])
})
