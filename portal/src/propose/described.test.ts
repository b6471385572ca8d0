import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { expect, test } from 'vitest'
import { certificatesIn } from '../crypto/public_files'
import { readDescriptions } from '../descriptions'
import { fillDescribed } from './described'
import type { Field } from './forms'
import type { Values } from './values'

const X = 'args/"x"'
const one = (x: unknown, typed: Values = {}, required = ['x']) =>
  fillDescribed('a', { title: 'A', properties: { x }, required }, typed)
const flat = (all: Field[]): Field[] => all.flatMap(f => [f, ...(f.kind === 'group' ? flat(f.fields) : [])])
const example = (file: string) => readFileSync(join(__dirname, '../../../examples', file), 'utf8')
const list = (items: unknown, more = {}) => ({ type: 'array', items, ...more })
const string = { type: 'string' }
const certificate = { type: 'string', format: 'certificate' }

test.each<[object, string | boolean | undefined, unknown]>([
  [string, ' 7 ', '7'],
  [{ ...string, minLength: 0 }, '', ''],
  [{ ...string, maxLength: 1 }, '😀', '😀'],
  [{ ...string, format: 'multiline' }, ' a\nb', ' a\nb'],
  [{ type: 'integer', default: 0 }, undefined, 0],
  [{ type: 'number', maximum: 0.5 }, '0.5', 0.5],
  [{ type: 'boolean' }, undefined, false],
  [{ type: 'boolean', default: true }, false, false],
  [{ enum: ['1', 1], default: 1 }, undefined, 1],
  [{ enum: ['a', null] }, 'null', null],
  [list({ type: 'integer' }), '1\r\n\r\n2\r\n', [1, 2]],
  [list(string), '', []],
  [list({ enum: ['a', 'b', 'c'] }, { default: ['a', 'b', 'c'] }), '+-+', ['a', 'c']],
  [list({ properties: { n: { type: 'number', default: 1 } } }, { default: [{}] }), '++', [{}, { n: 1 }]],
  [{ oneOf: [] }, '{"a":[1]}', { a: [1] }],
  [certificate, rootCertificates[0]!.replaceAll('\n', '\r\n'), certificatesIn(rootCertificates[0]!)[0]],
])('%j gives its value', (schema, typed, x) => {
  expect(one(schema, { [X]: typed }).actions).toEqual([{ name: 'a', args: { x } }])
})

test.each<[object, string | undefined, string]>([
  [{ ...string, default: 'a' }, '', 'Required.'],
  [{ ...string, minLength: 3, maxLength: 3 }, 'euro', 'Use 3 characters.'],
  [{ type: 'integer' }, '1.5', 'whole number'],
  [{ type: 'integer' }, '9007199254740993', 'too large'],
  [{ type: 'number', minimum: 2, maximum: 5000 }, '1', 'Use 2 to 5,000.'],
  [{ type: 'number', exclusiveMinimum: 0 }, '0', 'more than 0'],
  [{ enum: ['a'], default: 'not on the screen' }, undefined, 'Required.'],
  [list({ type: 'number' }), '1\nx', 'Line 2: Not a number'],
  [list(string, { uniqueItems: true }), 'a\na', 'the same'],
  [list({ type: 'boolean' }, { maxItems: 2 }), '+++', 'at most 2 items'],
  [certificate, 'hello', 'Not a certificate'],
  [{}, '-', 'Not JSON'],
])('%j refuses %j', (schema, typed, error) => {
  expect(one(schema, { [X]: typed })).toMatchObject({ actions: [], errors: { [X]: expect.stringContaining(error) } })
})

test('what is optional and empty is left out', () => {
  const nested = { properties: { y: string }, required: ['y'] }
  for (const schema of [string, { type: 'boolean' }, list(string), list(nested, { minItems: 1 }), nested, {}])
    expect(one(schema, {}, []).actions).toStrictEqual([{ name: 'a', args: {} }])
  expect(one(nested, { [X]: true }, []).errors).toEqual({ [`${X}/"y"`]: 'Required.' })
  expect(fillDescribed('a', { title: 'A', properties: {} }, {}).actions).toStrictEqual([{ name: 'a' }])
})

test('a label has the real name, and no invisible characters', () => {
  expect(one({ ...string, title: 'Fee\u202e' }).fields[0]!.label).toBe('Fee⟨U+202E⟩ (x)')
  expect(fillDescribed('a', { title: 'A', properties: { a_b: string } }, {}).fields[0]!.label).toBe('a_b (optional)')
})

test('__proto__ is a name like any other, and no entry replaces another', () => {
  const named = one(JSON.parse('{"properties":{"__proto__":{"default":{"a":1}},"constructor":{}}}'))
  expect(JSON.stringify(named.actions[0]!.args)).toBe('{"x":{"__proto__":{"a":1}}}')
  const map = { type: 'object', additionalProperties: string, default: { a: '1', b: '2' } }
  const renamed = (name: string) => one(map, { [`${X}/1 name`]: name })
  expect(JSON.stringify(renamed('__proto__').actions[0]!.args)).toBe('{"x":{"a":"1","__proto__":"2"}}')
  expect(renamed('a').errors[X]).toContain('same name')
})

test('a hostile schema gives a small form', () => {
  const wide = (n: number) => ({ properties: Object.fromEntries(Array.from({ length: n }, (_, i) => [i, string])) })
  const deep = (n: number): object => (n ? list(deep(n - 1), { minItems: 1e9, default: Array(50).fill([]) }) : wide(3))
  for (const schema of [
    wide(5000),
    deep(3),
    deep(1000),
    list(wide(400), { default: Array(400).fill({}) }),
    { enum: Array(1e4).fill(0) },
    { $ref: '#' },
  ])
    expect(one(schema).fields).toMatchObject([{ kind: 'lines', hint: expect.stringContaining('JSON') }])
  expect(flat(one(list(wide(1), { minItems: 1e9 })).fields)).toHaveLength(3)
  expect(one({ ...string, pattern: '^(a+)+$', default: `${'a'.repeat(99)}!` }).actions).toHaveLength(1)
})

test('keywords of any type give a form', () => {
  const keywords =
    'title description default examples enum items properties required additionalProperties minItems minimum pattern'
  for (const type of ['string', 'integer', 'boolean', 'array', 'object', null])
    for (const keyword of keywords.split(' '))
      for (const v of [null, 7, 'a', true, [null], [{ toString: 1 }], { toString: 1 }])
        expect(one({ type, items: { properties: { y: string } }, [keyword]: v }).fields).toHaveLength(1)
})

test('no action of the examples needs JSON', () => {
  const files = {
    bridge: 'bridge',
    'four-eyes': 'policies',
    'key-broker': 'workloads',
    registry: 'issuers',
    'shared-risk': 'rounds',
  }
  const all = readDescriptions(
    Object.entries(files)
      .map(([dir, f]) => example(`${dir}/constitution/${f}.js`))
      .join('\n'),
  )
  expect(all.size).toBe(13)
  for (const [name, d] of all) expect(JSON.stringify(fillDescribed(name, d, {}).fields)).not.toContain('JSON')
  expect(fillDescribed('open_round', all.get('open_round')!, { 'args/"round"': '2027-Q1' }).actions[0]).toEqual(
    JSON.parse(example('shared-risk/samples/first-round.json')).actions[1],
  )
})

test('the actions of a ledger have forms, which can also remove a user or an issuer', () => {
  const all = readDescriptions(readFileSync(join(__dirname, '../../../constitutions/ledger/ledger.js'), 'utf8'))
  const args = (name: string, typed: Values) => fillDescribed(name, all.get(name)!, typed).actions[0]?.args
  expect(args('set_ledger_type', {})).toEqual({ type: 'Private' })
  expect(args('set_ledger_user', { 'args/"user_id"': 'a' })).toEqual({ user_id: 'a', roles: [] })
  expect(args('set_ledger_token_issuer', { 'args/"issuer"': 'i', 'args/"audiences"': '' })).toEqual({
    issuer: 'i',
    audiences: [],
  })
})
