import { expect, test } from 'vitest'
import { concat, utf8 } from '../crypto/bytes'
import { ledgerFilesOf } from './archive'

const CHUNK = 'ledger_1-9.committed'

function member(name: string, content = 'xxx', type = '0') {
  const out = new Uint8Array(512 + Math.ceil(content.length / 512) * 512)
  out.set(utf8(name))
  out.set(utf8(content.length.toString(8).padStart(11, '0')), 124)
  out.set(utf8(`        ${type}`), 148)
  out.set(utf8('ustar\x0000'), 257)
  out.set(
    utf8(
      `${out
        .reduce((a, b) => a + b)
        .toString(8)
        .padStart(6, '0')}\0`,
    ),
    148,
  )
  out.set(utf8(content), 512)
  return out
}

const pack = (...members: Uint8Array[]) => new Blob([concat(...members, new Uint8Array(1024))])
const gzip = (b: Blob) => new Response(b.stream().pipeThrough(new CompressionStream('gzip'))).blob()
const record = (text: string) => `${text.length + 4} ${text}\n`
const open = (blob: Blob) => ledgerFilesOf([{ name: 'b.tar', blob }])
const good = member(`b/ledger/${CHUNK}`)

test('the ledger is found in archives of each tool', async () => {
  for (const archive of [
    pack(good),
    await gzip(pack(good)),
    pack(member('./', '', '5'), member(`./${CHUNK}`), new Uint8Array(8192)),
    pack(member('._b'), member('b/.DS_Store'), member(`b/ledger/._${CHUNK}`), good),
    pack(member('././@LongLink', `${'n'.repeat(128)}/${CHUNK}\0`, 'L'), member('cut')),
    pack(member('pax', record('SCHILY.xattr.a=\0\n') + record(`path=b/${CHUNK}`), 'x'), member('cut')),
  ]) {
    const files = await open(archive)
    expect(files.map(f => f.name)).toEqual([CHUNK])
    expect(await files[0]!.blob.text()).toBe('xxx')
  }
})

test('a misleading archive is refused', async () => {
  const whole = pack(good, member('b/ledger/ledger_10-12.committed'))
  const cases: Record<string, Blob[]> = {
    'leads outside': ['../x', '/x', '..\\x'].map(name => pack(good, member(name))),
    'no plain file': [
      ...['1', '2', 'S'].map(type => pack(good, member('b/x', '', type))),
      pack(member('pax', record('GNU.sparse.major=1'), 'x'), good),
    ],
    twice: [pack(good, good), pack(good, member(`./b/ledger/${CHUNK}`))],
    'ends too early': [...[514, 1024, 1100, 2048, 2560].map(n => whole.slice(0, n)), (await gzip(whole)).slice(0, -4)],
    'data after its end': [new Blob([whole, whole])],
    'is damaged': [new Blob(['c', whole.slice(1)]), pack(member('pax', '0 path=x\n', 'x'), good)],
    'several directories': [pack(good, member('c/ledger_10'))],
    'no ledger files': [pack(member('notes.txt'))],
  }
  for (const [want, archives] of Object.entries(cases))
    for (const archive of archives) await expect(open(archive)).rejects.toThrow(want)
})

test('a chosen file does not hide another of the same name', async () => {
  const file = { name: CHUNK, blob: new Blob(['other']) }
  expect(await ledgerFilesOf([file])).toEqual([file])
  for (const other of [file, { name: 'b.tar', blob: pack(good) }])
    await expect(ledgerFilesOf([file, other])).rejects.toThrow('two files named')
})

test('a stop ends the reading of an archive', async () => {
  const files = [{ name: 'b.tar', blob: pack(good, member('../x')) }]
  await expect(ledgerFilesOf(files, AbortSignal.abort())).rejects.toThrow('was stopped')
})
