import { expect, test } from 'vitest'
import { concat } from '../crypto/bytes'
import { newSalt, onlyFile, readSalt, saltText } from './file_digest'
import { readPieces } from './pieces'

const file = (content: BlobPart) => new File([content], 'a.salt')

test('a salt is read as people save it', async () => {
  const salt = newSalt()
  const text = saltText(salt)
  const utf16 = new Uint16Array([...`\ufeff${text}`].map(c => c.charCodeAt(0)))
  for (const saved of [text, text.trim(), `\ufeff${text.trim().toUpperCase()}\r\n`, utf16])
    expect(await readSalt(file(saved))).toEqual(salt)
})

test('another file is no salt, and is not quoted', async () => {
  const digits = 'ab'.repeat(32)
  const others = ['', digits.slice(1), `${digits}ab`, `${digits}\n${digits}`, new Uint8Array(32), digits.repeat(99)]
  for (const other of others) {
    const message = await readSalt(file(other)).catch(e => e.message)
    expect(message).toMatch('a.salt is not a salt')
    expect(message).not.toMatch('abab')
  }
})

test('none of several files is picked', () => {
  expect(() => onlyFile([file('a'), file('b')])).toThrow('2 files')
})

test('a file is read in pieces, through one buffer, with progress', async () => {
  const content = Uint8Array.from({ length: (2 << 20) + 1 }, (_, i) => i % 251)
  const pieces: Uint8Array[] = []
  const buffers = new Set<Uint8Array>()
  const write = (buffer: Uint8Array, size: number) => {
    buffers.add(buffer)
    pieces.push(buffer.slice(0, size))
  }
  const percents: number[] = []
  expect(await readPieces(file(content), write, p => percents.push(p))).toBe(true)
  expect(pieces.map(p => p.length)).toEqual([1 << 20, 1 << 20, 1])
  expect(concat(...pieces).every((byte, i) => byte === content[i])).toBe(true)
  expect(buffers.size).toBe(1)
  expect(percents).toEqual([49, 99, 100])
})

test('a file that cannot be read is not taken for an empty or shorter one', async () => {
  const read = (f: unknown) =>
    readPieces(
      f as Blob,
      () => {},
      () => {},
    )
  const gone = { size: 0, arrayBuffer: () => Promise.reject(new Error('not found')) }
  expect(await read(file(''))).toBe(true)
  expect(await read(gone)).toBe(false)
  expect(await read({ size: 9, slice: () => gone })).toBe(false)
  expect(await read({ size: 9, slice: () => file('') })).toBe(false)
})
