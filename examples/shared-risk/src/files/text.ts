// From a file's bytes to its text, and the errors about a file.
import { ccf } from '@microsoft/ccf-app/global'
import { HttpError } from 'kit/app'

/** Messages about a file name a place and a cause, but never a value: errors end up in logs and tickets. */
export const invalidFile = (message: string) => new HttpError(400, 'InvalidFile', message)

export const lineAt = (text: string, offset: number) => text.slice(0, offset).split('\n').length

const advice = 'Save the file as UTF-8, or name its encoding, such as windows-1252 for CSV from Excel.'

/** The text has line feeds only, and no byte-order mark. `named` is the encoding of a file without such a mark. */
export function decode(buffer: ArrayBuffer, named = 'utf-8'): { text: string; encoding: string } {
  const bytes = new Uint8Array(buffer)
  const begins = (...head: number[]) => head.every((byte, i) => bytes[i] === byte)
  if (begins(0x50, 0x4b, 3, 4) || begins(0xd0, 0xcf, 0x11, 0xe0)) {
    throw invalidFile('The file is a workbook or an archive. Save the sheet as "CSV UTF-8", and submit that file.')
  }
  let decoder = decoderOf(named)
  if (begins(0xef, 0xbb, 0xbf)) decoder = decoderOf('utf-8')
  if (begins(0xff, 0xfe)) decoder = decoderOf('utf-16le')
  if (begins(0xfe, 0xff)) decoder = decoderOf('utf-16be')
  const encoding = decoder.encoding.replace(/^utf.*/, name => name.toUpperCase())
  // For UTF-8, the engine is much faster than TextDecoder. Both replace a wrong byte with U+FFFD,
  // but the engine lets half of a surrogate pair through.
  const text = tidied(encoding === 'UTF-8' ? ccf.bufToStr(buffer) : decoder.decode(bytes))
  const unreadable = `a character cannot be read as ${encoding}. ${advice}`
  refuse(text, /[\0\ufffd\ud800-\udfff]/u, unreadable)
  if (encoding.startsWith('UTF')) return { text, encoding }

  // A code page can read UTF-8 too, and would store Müller as MÃ¼ller. A file may also have both encodings.
  const asUtf8 = tidied(ccf.bufToStr(buffer))
  const utf8Letter = asUtf8.includes('\ufffd') ? /[\xa0-\u017f\u2000-\u20ff]/ : /[^\0-\x7f]/
  refuse(asUtf8, utf8Letter, `a character is UTF-8, not ${encoding}. Submit the file as UTF-8.`)
  // Where a code page has no character, the decoder gives a control character.
  refuse(text, /[\x80-\x9f]/, unreadable)
  return { text, encoding }
}

function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding)
  } catch {
    throw invalidFile(`The encoding is not supported. ${advice}`)
  }
}

function tidied(text: string): string {
  // Old programs end a file with the character 0x1A.
  const whole = text.endsWith('\x1a') ? text.slice(0, -1) : text
  return whole.replace(/^\ufeff+/, '').replace(/\r+\n?/g, ends => '\n'.repeat(ends.endsWith('\n') ? 1 : ends.length))
}

function refuse(text: string, wrong: RegExp, cause: string): void {
  const at = text.search(wrong)
  if (at >= 0) throw invalidFile(`Line ${lineAt(text, at)}: ${cause}`)
}
