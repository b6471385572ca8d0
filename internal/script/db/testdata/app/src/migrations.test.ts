import { Conflict, Invalid, NotReady, table } from 'synod:db'
import { app, expect, test } from 'synod:test'

// biome-ignore lint/suspicious/noExplicitAny: the tests give one table rows of several shapes
type Loose = Record<string, any>
const declare = (options: object) => table<Loose>('t', { key: ['id'], ...options })
type Declared = ReturnType<typeof declare>

function finish(t: Declared): void {
  while (t.maintain().more);
}

const storedRows = () => ccf.kv.t.range({ limit: 1000 }).map(([, value]) => ccf.bufToStr(value))

function priced(row: Loose): Loose {
  if (!Number.isInteger(row.minor)) throw new Invalid('no price')
  return row
}

test('a faulty upgrade changes no row, and can be rolled back or corrected', () => {
  const first = declare({ sums: { all: { by: [], of: 'cents' } } })
  for (let id = 0; id < 150; id++) first.insert(id === 149 ? { id, cents: 5, eur: true } : { id, cents: 5 })
  const before = storedRows()
  const second = (field: string) =>
    declare({
      schema: priced,
      version: 2,
      upgrade: { 1: (old: Loose) => ({ id: old.id, minor: old.eur ? old[field] : old.cents }) },
    })
  const faulty = second('cent')
  expect(() => finish(faulty)).toThrow('An upgraded row is not valid')
  expect(storedRows()).toEqual(before)
  expect(faulty.progress()).toEqual({ phase: 'failed', percent: 0 })
  expect(() => faulty.get(149)).toThrow(TypeError)
  expect(faulty.failures().items).toEqual([
    {
      key: [149],
      version: 1,
      row: { id: 149, cents: 5, eur: true },
      message: 'An upgraded row is not valid: no price',
    },
  ])

  finish(first)
  expect(first.sums.all.get([]).sum).toBe(750)
  expect(first.failures().items).toEqual([])
  const corrected = second('cents')
  finish(corrected)
  expect([corrected.get(149), corrected.progress()]).toEqual([{ id: 149, minor: 5 }, undefined])
  expect(ccf.kv['t#check'].size).toBe(0)
})

test("the job does not store the schema's output", () => {
  declare({}).put({ id: 1, price: 1999 })
  const schema = (row: Loose) => Object.assign(row, { price: row.price * 100 })
  const t = declare({ schema, version: 2, upgrade: { 1: (old: Loose) => old } })
  finish(t)
  expect(t.get(1)).toEqual({ id: 1, price: 1999 })
})

test('a schema of 0.4.0 that refuses its own output does not stop an upgrade for good', () => {
  const schema = ({ id, day }: Loose) => {
    if (typeof day !== 'string') throw new Invalid('no day')
    return { id, day: Date.parse(day) }
  }
  const options = { key: (row: Loose) => row.id, schema }
  declare(options).put({ id: 1, day: '1970-01-02' })
  const t = declare({ ...options, version: 2, upgrade: { 1: (old: Loose) => ({ ...old, open: true }) } })
  expect(t.get(1)?.open).toBe(true)
  expect(() => finish(t)).toThrow('not valid')
  t.put({ id: 2, day: '1970-01-03' })
  finish(t)
  expect(t.get(1)).toEqual({ id: 1, day: 86_400_000, open: true })
})

test('a unique index holds during its rebuild', () => {
  const first = declare({ indexes: { once: { key: ['invoice'], unique: true } } })
  for (let id = 0; id < 150; id++) first.insert({ id, invoice: `inv${id}` })
  const t = declare({ indexes: { upper: { key: (row: Loose) => row.invoice.toUpperCase(), unique: true } } })
  const again = () => t.insert({ id: 200, invoice: 'INV149' })
  expect(again).toThrow(NotReady)
  t.put({ id: 149, invoice: 'inv149', paid: true })
  expect(again).toThrow(Conflict)
  t.maintain()
  expect(() => t.insert({ id: 200, invoice: 'INV148' })).toThrow(NotReady)
  t.maintain()
  expect(t.by.upper.ready).toBe(false)
  expect(() => t.insert({ id: 200, invoice: 'INV148' })).toThrow(Conflict)
  t.insert({ id: 200, invoice: 'INV200' })
  finish(t)
  expect(t.by.upper.list().items).toHaveLength(151)
})

test('all duplicates are listed before a row changes, and can be mended', () => {
  const first = declare({})
  for (let id = 0; id < 120; id++) first.insert({ id, mail: id % 110 })
  const before = storedRows()
  const t = declare({ indexes: { mail: { key: ['mail'], unique: true } } })
  expect(() => finish(t)).toThrow(Conflict)
  expect(storedRows()).toEqual(before)
  expect(t.by.mail.duplicates().map(group => group.map(row => row.id))).toEqual(
    Array.from({ length: 10 }, (_, i) => [i, i + 110]),
  )
  const page = t.failures({ limit: 15 })
  expect(page.items[0].index).toBe('mail')
  expect(t.failures({ after: page.cursor }).items).toHaveLength(5)
  for (let id = 110; id < 120; id++) t.put({ id, mail: id })
  expect(t.failures().items).toEqual([])
  finish(t)
  expect(t.by.mail.get(115)?.id).toBe(115)
})

test('another key is an error, until the old one is back', () => {
  const first = declare({})
  first.insert({ id: 1, lot: 'a' })
  const listed = declare({ key: ['lot', 'id'] })
  expect(() => listed.get(['a', 1])).toThrow(NotReady)
  expect(() => finish(listed)).toThrow('another key')
  expect(() => listed.put({ id: 1, lot: 'a' })).toThrow(NotReady)
  expect(() => declare({ key: (row: Loose) => [row.lot, row.id] }).get(['a', 1])).toThrow('another key')
  expect(first.has(1)).toBe(true)
})

test('a new key does not lead to the row that had it before', () => {
  const first = declare({ key: ['payer'] })
  first.insert({ payer: 'ann', payee: 'bob' })
  const t = declare({ key: ['payee'] })
  expect(() => finish(t)).toThrow('another key')
  expect(() => t.get('ann')).toThrow(NotReady)
  expect(() => t.has('ann')).toThrow(NotReady)
  expect(() => t.put({ payer: 'eve', payee: 'ann' })).toThrow(NotReady)
  expect(first.get('ann')?.payee).toBe('bob')
  expect(t.delete('ann')).toBe(true)
  finish(t)
})

test('mended duplicates add no work to later calls', () => {
  const first = declare({})
  for (let id = 0; id < 60; id++) first.insert({ id, mail: '' })
  let calls = 0
  const key = (row: Loose) => {
    calls++
    return row.mail
  }
  const t = declare({ indexes: { mail: { key, unique: true } } })
  expect(() => finish(t)).toThrow(Conflict)
  for (let id = 0; id < 58; id++) t.put({ id, mail: `m${id}` })
  t.delete(58)
  calls = 0
  expect(() => t.insert({ id: 60, mail: '' })).toThrow(Conflict)
  expect(calls).toBe(2)
  finish(t)
})

test('a function that takes another field of its parameter is a new definition', () => {
  const first = declare({ sums: { all: { by: [], of: ({ price1 }: Loose) => price1 } } })
  first.insert({ id: 1, price1: 5, price2: 7 })
  const t = declare({ sums: { all: { by: [], of: ({ price2 }: Loose) => price2 } } })
  expect(() => t.sums.all.get([])).toThrow(NotReady)
  finish(t)
  expect(t.sums.all.get([]).sum).toBe(7)
})

test('a bound of another type is refused', () => {
  const t = declare({ indexes: { due: ['shop', 'terms.due'] }, sums: { n: { by: ['shop'], of: 'id' } } })
  t.insert({ id: 1, shop: 'a', terms: { due: '2999-01-31' } })
  t.insert({ id: 2, shop: 'a', terms: null })
  const { list } = t.by.due
  expect(list({ prefix: 'a', to: ['a', '3000'] }).items).toHaveLength(1)
  expect([list({ prefix: 'b' }).items, t.get(3), t.sums.n.get('b').count]).toEqual([[], undefined, 0])
  for (const options of [
    { to: ['a', 5] },
    { from: ['a', true] },
    { prefix: 7 },
    { prefix: undefined },
    { to: ['a', 'b', 'c'] },
  ]) {
    expect(() => list(options as never)).toThrow(Invalid)
  }
  for (const method of [t.get, t.has, t.delete]) {
    for (const key of ['1', [], [1, 1]]) expect(() => method(key as never)).toThrow(Invalid)
  }
  expect(() => t.sums.n.get(1)).toThrow('"shop" is given as a number')
  expect(() => t.put({ shop: 'a' })).toThrow('no "id"')
})

test('paging works while its bounds move', () => {
  const t = declare({})
  for (let id = 1; id <= 6; id++) t.insert({ id })
  const ids = (options: object) => t.list(options).items.map(row => row.id)
  expect(ids({ from: 5, after: t.list({ from: 1, limit: 2 }).cursor })).toEqual([5, 6])
  expect(ids({ to: 3, reverse: true, after: t.list({ reverse: true, limit: 2 }).cursor })).toEqual([2, 1])
})

test('a feed survives a finished upgrade', () => {
  const history: { transactionId: string; writes: { map: string; key: ArrayBuffer; value: ArrayBuffer }[] }[] = []
  const commit = (index: number) => {
    app.get('/monthly') // commits the test's writes
    const [key, value] = ccf.kv.t.range({ limit: 2 })[index]
    history.push({ transactionId: `2.${ccf.kv.t.getVersionOfPreviousWrite(key)}`, writes: [{ map: 't', key, value }] })
  }
  const events = (t: Declared) => history.flatMap(change => t.changes(change))
  declare({}).put({ id: 1, cents: 5 })
  commit(0)
  declare({}).put({ id: 2 })
  commit(1)
  const removed = declare({ version: 2 })
  expect(() => events(removed)).toThrow('Add upgrade[1]')

  const t = declare({ version: 2, upgrade: { 1: (old: Loose) => ({ id: old.id, text: old.cents.toFixed() }) } })
  t.put({ id: 2, text: 'mended' })
  commit(1)
  expect(() => events(t)).toThrow(TypeError)
  finish(t)
  commit(0)
  const [one, two] = [
    { key: [1], row: { id: 1, text: '5' } },
    { key: [2], row: { id: 2, text: 'mended' } },
  ]
  expect(events(t)).toEqual([one, two])
  expect(events(removed)).toEqual([two, { ...one, upgraded: true }])
})

test('once the check has seen that a key function has changed, no second row gets in', () => {
  declare({ key: (row: Loose) => row.mail }).insert({ mail: '1' })
  declare({ key: (row: Loose) => row.mail }).insert({ mail: 'Ann' })
  const t = declare({ key: (row: Loose) => row.mail.toLowerCase() })
  expect(() => finish(t)).toThrow('another key')
  expect(() => t.insert({ mail: 'Ann' })).toThrow(NotReady)
  t.delete('Ann')
  finish(t)
  expect(t.insert({ mail: 'Ann' })).toEqual({ mail: 'Ann' })
})

test('with another key function, only the calls that find their row serve before the check', () => {
  const first = declare({ key: (row: Loose) => row.mail })
  for (const mail of ['1', 'Ann']) first.insert({ mail })
  const t = declare({ key: (row: Loose) => row.mail.toLowerCase() })
  t.put({ mail: '1', seen: true })
  expect(t.get('1')?.seen).toBe(true)
  expect(() => t.insert({ mail: 'Ann' })).toThrow(NotReady)
  expect(() => t.list({ prefix: 'ann' })).toThrow(NotReady)
  for (const method of [t.get, t.has, t.delete]) {
    for (const key of ['ann', 'Ann']) expect(() => method(key)).toThrow(NotReady)
  }
  expect(() => first.get('bob')).toThrow(NotReady) // The other function has stored a row.
  finish(first)
  expect(first.get('bob')).toBe(undefined)
})

test('a step does not read all old entries of a redefined index', () => {
  const first = declare({ indexes: { ref: ['customer'] } })
  for (let id = 0; id < 300; id++) first.insert({ id, customer: 299, number: id })
  let calls = 0
  const key = (row: Loose) => {
    calls++
    return 299 - row.number
  }
  const t = declare({ indexes: { ref: { key, unique: true } } })
  t.maintain()
  expect(calls).toBeLessThan(110)
})

test('a unique index finds a holder behind old entries', () => {
  const first = declare({ indexes: { ref: ['customer'] } })
  for (let id = 0; id < 120; id++) first.insert({ id, customer: id < 60 ? 59 : 500, number: id })
  const t = declare({ indexes: { ref: { key: ['number'], unique: true } } })
  t.maintain()
  t.maintain()
  expect(() => t.insert({ id: 200, number: 59 })).toThrow(Conflict)
  t.insert({ id: 200, number: 500 })
  expect(() => t.insert({ id: 201, number: 500 })).toThrow(Conflict)
})

test('duplicates() does not read mended rows', () => {
  const first = declare({})
  for (let id = 0; id < 60; id++) first.insert({ id, mail: id >> 1 })
  let calls = 0
  const key = (row: Loose) => {
    calls++
    return row.mail
  }
  const t = declare({ indexes: { mail: { key, unique: true } } })
  expect(() => finish(t)).toThrow(Conflict)
  for (let id = 2; id < 30; id += 2) t.delete(id)
  for (let id = 30; id < 60; id += 2) t.put({ id, mail: 100 + id })
  calls = 0
  expect(t.by.mail.duplicates()).toHaveLength(1)
  expect(calls).toBeLessThan(10)
})

const summed = { version: 2, upgrade: { 1: (old: Loose) => old }, sums: { all: { by: [], of: 'n' } } }

function deleteFailures(t: Declared): void {
  const { items } = t.failures()
  expect(items[0].message).toContain('larger unit')
  for (const { key } of items) t.delete(key)
}

test('a sum that is too large fails the check', () => {
  const first = declare({})
  for (let id = 0; id < 12; id++) first.insert({ id, n: 1e15 })
  const before = storedRows()
  const t = declare(summed)
  expect(() => finish(t)).toThrow('larger unit')
  expect(storedRows()).toEqual(before)
  deleteFailures(t)
  finish(t)
  expect(t.sums.all.get([]).sum).toBe(t.size * 1e15)
})

test('a sum that writes make too large after the check names its rows too', () => {
  const first = declare({})
  for (let id = 0; id < 60; id++) first.insert({ id, n: id === 59 ? 2e15 : 0 })
  const t = declare(summed)
  t.maintain()
  expect(t.progress()?.phase).toBe('rewrite')
  for (let id = 100; id < 120; id++) {
    try {
      t.insert({ id, n: 2e15 })
    } catch {
      // Its shard is full.
    }
  }
  expect(() => finish(t)).toThrow('larger unit')
  expect(t.failures().items.map(failure => failure.key)).toEqual([[59]])
  deleteFailures(t)
  finish(t)
})
