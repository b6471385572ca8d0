import { Conflict, Invalid, job, table } from 'synod:db'
import { expect, test } from 'synod:test'

const t = table('t', {
  key: r => r.id,
  indexes: { mail: { key: r => r.mail.toLowerCase(), unique: true }, tag: { keys: r => r.tags } },
  sums: { total: { by: () => [], of: r => r.n } },
})

test('a write that fails has written nothing', () => {
  const contents = () => [t.list(), t.by.mail.list(), t.by.tag.list(), t.sums.total.list()]
  t.insert({ id: 1, mail: 'a', n: 1 })
  t.insert({ id: 2, mail: 'b', n: 1 })
  const before = contents()
  const good = { id: 2, mail: 'c', tags: ['x'], n: 2 }
  const circle: unknown[] = []
  circle.push(circle)
  const values = [new Date(), new Uint8Array(1), 1n, Number.NaN, Infinity, new Map(), [undefined], () => 1, circle]
  const keys = [null, undefined, {}, [[1]], '\ud800', 'x'.repeat(2047)]
  const invalid = [
    ...values.map(value => ({ value })),
    ...keys.flatMap(key => [{ id: key }, { tags: [key] }]),
    ...[0.1, '1', undefined, 2 ** 53, 2 ** 51, -(2 ** 52)].map(n => ({ n })),
    { tags: 'text' },
    { tags: Array(1001).fill('x') },
  ]
  for (const change of invalid) expect(() => t.put({ ...good, ...change })).toThrow(Invalid)
  expect(() => t.insert(good)).toThrow(Conflict)
  expect(() => t.put({ ...good, mail: 'A' })).toThrow(Conflict)
  expect(() => t.put({ ...good, mail: 1 })).toThrow(TypeError)
  expect(contents()).toEqual(before)
})

test('a value that is not JSON is named by its innermost field, if that is an identifier', () => {
  const put = (value: unknown) => () => t.put({ id: 1, mail: 'a', n: 1, value })
  expect(put({ price: Number.NaN })).toThrow('NaN in the field "price" is not JSON. Check how it was computed')
  expect(put({ days: [[new Date()]] })).toThrow('Date in the field "days" is not JSON. Convert it')
  expect(put({ ['x'.repeat(40)]: Infinity })).toThrow('Infinity in the field "xxx')
  for (const name of ['ann@example.com', 'a\n', '4711', '', 'x'.repeat(41)]) {
    expect(put({ [name]: Number.NaN })).toThrow('and NaN is not JSON.')
  }
})

test('the largest sum is exact', () => {
  for (let id = 0; id < 100; id++) {
    try {
      t.insert({ id, mail: `${id}`, n: 2 ** 51 - 1 })
    } catch (error) {
      expect(error).toBeInstanceOf(Invalid)
    }
  }
  expect(t.sums.total.get([])).toEqual({ sum: 2 ** 53 - 4, count: 4 })
})

test('a cursor stays in its prefix', () => {
  for (const id of [1, 2, 3]) t.insert({ id, mail: `${id}`, tags: ['a', 'a\0', 'ab'], n: 0 })
  const { list } = t.by.tag
  const { cursor } = list({ prefix: 'a\0', limit: 1 })
  for (const reverse of [false, true]) {
    for (const bounds of [{ prefix: 'a' }, { prefix: 'ab' }]) {
      expect(() => list({ ...bounds, reverse, after: cursor })).toThrow(Invalid)
    }
  }
  for (const after of ['!', 'abcd', 'AQIC', ` ${cursor}`, 5 as never]) expect(() => list({ after })).toThrow(Invalid)
  for (const after of [null, undefined, '']) expect(list({ after }).items).toHaveLength(9)
  for (const limit of [0, -1, 1.5, Number.NaN, 10_001, '5' as never]) expect(() => list({ limit })).toThrow(Invalid)
  for (const prefix of [[undefined], null]) expect(() => list({ prefix: prefix as never })).toThrow(Invalid)
})

test('mistakes in the code are named', () => {
  const key = () => 1
  const mistakes: [object, string][] = [
    [{ index: {} }, 'no option "index"'],
    [{ textKey: key }, 'either key or textKey'],
    [{ indexes: { a: { key, uniq: true } } }, 'no option "uniq"'],
    [{ indexes: { a: { key, keys: key } } }, 'both'],
    [{ indexes: { __proto__: key } }, '__proto__'],
    [{ indexes: { 'a#b': key } }, '"a#b"'],
    [{ sums: { a: { by: key } } }, 'sums.a.of must be a function'],
    [{ key: 'id' }, 'a list of fields, such as'],
    [{ indexes: { a: ['a..b'] } }, 'the field "a..b"'],
    [{ indexes: { a: { keys: ['tags'] } } }, 'by.a.keys must be a function'],
    [{ version: 0 }, 'not 0'],
    [{ upgrade: { 1: key } }, 'below version 1'],
    [{ schema: {} }, 'Standard Schema'],
    [{ schema: { '~standard': { validate: () => Promise.reject(1) } } }, 'asynchronous'],
  ]
  for (const [options, text] of mistakes) expect(() => table('u', { key, ...options }).put({})).toThrow(text)
  expect(() => table('t#by.tag', { key })).toThrow('no #')
  expect(() => t.list({ cursor: '' } as never)).toThrow('no option "cursor"')
  expect(() => t.by.tag.get('a')).toThrow('not unique')
  for (const every of ['', '5', '0s', '1w', -1]) expect(() => job({ every }, () => {})).toThrow('every is')
})

test('no name is special', () => {
  for (const name of ['__proto__', 'constructor', 'row']) {
    const odd = table(name, { key: () => name, indexes: { a: () => 1, [name]: () => name } })
    const json = `{"a":"\\ud800\\u0000é","${name}":{"b":1}}`
    odd.insert(JSON.parse(json))
    expect(JSON.stringify(odd.by[name].list().items)).toBe(`[${json}]`)
    expect(odd.delete(name)).toBe(true)
  }
})

test('a bound outside the prefix is refused', () => {
  t.insert({ id: ['a', 1], mail: 'a', n: 1 })
  expect(t.list({ prefix: ['a'], from: ['a'], to: ['a', 2] }).items).toHaveLength(1)
  for (const bound of [[2], [], ['a\0'], ['b', 2]]) {
    expect(() => t.list({ prefix: ['a'], to: bound })).toThrow(Invalid)
    expect(() => t.list({ prefix: ['a'], from: bound })).toThrow(Invalid)
  }
})

test('a second argument is refused, except from the method of an array', () => {
  const { mail } = t.by
  const { total } = t.sums
  for (const method of [t.get, t.has, t.delete, t.list, t.put, t.insert, mail.get, mail.list, total.get, total.list]) {
    expect(() => Reflect.apply(method, t, [{}, { limit: 1 }])).toThrow('takes one argument')
  }
  t.insert({ id: 2, mail: 'a', n: 1 })
  expect([1, 2].map(t.has)).toEqual([false, true])
})
