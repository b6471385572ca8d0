// Text files as people save them: the rule of the Go package internal/base/textfile.

import { decodePEM, encodePEM } from './pem'

// decodeText reads UTF-8, or UTF-16 with a byte-order mark, as PowerShell writes it, and drops the mark.
// Other input is an error. File.text() would replace unknown bytes by another character, and a member would sign that.
export function decodeText(b: Uint8Array): string {
  const utf16 = b[0] === 0xff && b[1] === 0xfe ? 'utf-16le' : b[0] === 0xfe && b[1] === 0xff ? 'utf-16be' : undefined
  let text: string
  try {
    text = new TextDecoder(utf16 ?? 'utf-8', { fatal: true }).decode(b)
  } catch {
    throw new Error(`${utf16 ? 'The file is damaged UTF-16' : 'The file is not UTF-8'}. Save it as UTF-8.`)
  }
  if (text.includes('\0'))
    throw new Error('The file is binary, UTF-32, or UTF-16 without a byte-order mark. Use a text file, saved as UTF-8.')
  return text.replace(/^\uFEFF+/, '') // a tool can put a second mark before the first
}

// readText is decodeText of a file.
export async function readText(f: Blob): Promise<string> {
  return decodeText(new Uint8Array(await f.arrayBuffer()))
}

// readPEM returns only the PEM blocks of a file, without text around them, such as that of
// openssl -text. A file without PEM blocks is returned unchanged.
export async function readPEM(f: Blob): Promise<string> {
  const text = await readText(f)
  return (
    decodePEM(text)
      .map(b => encodePEM(b.type, b.bytes))
      .join('') || text
  )
}
