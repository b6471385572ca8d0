import './text'
import { expect, test } from 'synod:test'
import { Malformed, readCbor } from './formats/cbor'

const read = (hex: string) =>
  readCbor(
    Uint8Array.from(hex.match(/\w\w/g) ?? [], pair => Number.parseInt(pair, 16)),
    'It',
  )

test('reads the examples of RFC 8949, appendix A', () => {
  expect(read('3903e7')).toBe(-1000)
  expect(read('1bffffffffffffffff')).toBe(18446744073709551615n)
  expect(read('64f0908591')).toBe('𐅑')
  expect(read('8301820203820405')).toEqual([1, [2, 3], [4, 5]])
  expect([...(read('a26161016162820203') as Map<string, unknown>)]).toEqual([
    ['a', 1],
    ['b', [2, 3]],
  ])
  expect({ ...(read('c11a514b67b0') as object) }).toEqual({ tag: 1, value: 1363896240 })
})

test('a float never passes as an integer', () => expect(read('f9c700')).toEqual({ float: -7 }))

test('accepts what is exactly at the limits', () => {
  expect(read(`${'81'.repeat(16)}00`)).toHaveLength(1)
  expect(read(`9907cf${'00'.repeat(1999)}`)).toHaveLength(1999)
  expect(read(`94${'8100'.repeat(20)}`)).toHaveLength(20)
})

for (const [name, hex, message] of [
  ['no bytes', '', 'any content'],
  ['bytes after the end', '0000', 'too many terminals'],
  ['a cut string', '5affffffff00', 'not enough data'],
  ['a cut array', '8200', 'not enough entries'],
  ['a long form of a small number', '1801', 'more bytes than necessary'],
  ['an indefinite length', '9f00ff', 'indefinite'],
  ['a repeated key', 'a2 0100 0101', 'repeat map key'],
  ['bytes as a key', 'a2 410100 410101', 'neither an integer nor a text'],
  ['a float as a key after a nested value', 'a2 018100 f93c0000', 'neither an integer nor a text'],
  ['Latin-1', '61e9', 'UTF-8'],
  ['half of a surrogate pair', '63eda080', 'UTF-8'],
  ['deep arrays', `${'81'.repeat(17)}00`, 'more than 16 levels'],
  ['deep tags', `${'c1'.repeat(1000)}00`, 'more than 16 levels'],
  ['a huge count', '9b0000ffffffffffff', 'more than 2000 items'],
  ['many items', `9907d0${'00'.repeat(2000)}`, 'more than 2000 items'],
]) {
  test(`refuses ${name}`, () => {
    expect(() => read(hex)).toThrow(Malformed)
    expect(() => read(hex)).toThrow(message)
  })
}
