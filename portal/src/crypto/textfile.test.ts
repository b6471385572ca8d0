import { expect, test } from 'vitest'
import { utf8 } from './bytes'
import { encodePEM } from './pem'
import { decodeText, readPEM } from './textfile'

const utf16le = (s: string) =>
  Uint8Array.from([0xff, 0xfe, ...Array.from(s, (_, i) => s.charCodeAt(i)).flatMap(c => [c & 255, c >> 8])])

test.each([
  ['UTF-8', utf8('{"n":"Jörg"}\r\n')],
  ['with a mark', utf8('\uFEFF{"n":"Jörg"}\r\n')],
  ['with two marks', utf8('\uFEFF\uFEFF{"n":"Jörg"}\r\n')],
  ['big-endian UTF-16', Buffer.from(utf16le('{"n":"Jörg"}\r\n')).swap16()],
  ['UTF-16', utf16le('{"n":"Jörg"}\r\n')],
])('reads %s', (_, saved) => {
  expect(decodeText(saved)).toBe('{"n":"Jörg"}\r\n')
})

test.each([
  ['a code page', [0x7b, 0x0d, 0x0a, 0x20, 0x4a, 0xf6, 0x72, 0x7d], 'is not UTF-8'],
  ['a text that is cut off', [0x4a, 0xc3], 'is not UTF-8'],
  ['UTF-16 without a mark', [0x7b, 0, 0x7d, 0], 'without a byte-order mark'],
  ['UTF-32', [0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0], 'UTF-32'],
  ['damaged UTF-16', [0xff, 0xfe, 0, 0xd8, 0x61, 0], 'damaged UTF-16'],
])('refuses %s', (_, saved, want) => {
  expect(() => decodeText(Uint8Array.from(saved))).toThrow(want)
})

test('takes the certificate out of what openssl -text writes', async () => {
  const pem = encodePEM('CERTIFICATE', new Uint8Array(100))
  expect(await readPEM(new Blob([utf16le('Certificate:\r\n  Data:\r\n' + pem.replaceAll('\n', '\r\n'))]))).toBe(pem)
  expect(await readPEM(new Blob([JSON.stringify(pem)]))).toBe(pem)
  expect(await readPEM(new Blob(['nothing']))).toBe('nothing')
})
