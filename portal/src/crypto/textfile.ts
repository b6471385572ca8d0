// Text files as people save them: the rule of the Go package internal/base/textfile.

import { decodePEM, encodePEM } from './pem'

const mark = '\uFEFF'

// decodeText reads UTF-8, or UTF-16 with a byte-order mark, as PowerShell writes it, and
// drops the mark. Other input is an error with line and column. File.text() would replace
// unknown bytes by another character, and a member would sign that.
export function decodeText(b: Uint8Array): string {
  const utf16 = b[0] === 0xff && b[1] === 0xfe ? 'utf-16le' : b[0] === 0xfe && b[1] === 0xff ? 'utf-16be' : undefined
  let text: string
  try {
    text = new TextDecoder(utf16 ?? 'utf-8', { fatal: true }).decode(b)
  } catch {
    throw new Error(utf16 ? 'Damaged UTF-16 file. Save it as UTF-8.' : notUTF8(b))
  }
  while (text.startsWith(mark)) text = text.slice(1)
  const nul = text.indexOf('\0')
  if (nul >= 0)
    throw new Error(
      `${place(text.slice(0, nul))} is a NUL: the file is binary, or UTF-16 without a byte-order mark. Use a text file, saved as UTF-8.`,
    )
  return text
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

function notUTF8(b: Uint8Array): string {
  // The longest beginning that is text ends before the byte that is not.
  let good = 0
  for (let end = b.length; good < end; ) {
    const middle = Math.ceil((good + end) / 2)
    if (isStart(b.subarray(0, middle))) good = middle
    else end = middle - 1
  }
  const before = new TextDecoder().decode(b.subarray(0, good), { stream: true })
  return `${place(before)} is not UTF-8. Save the file as UTF-8.`
}

// isStart reports whether bytes are the beginning of a text in UTF-8. The last character may
// be incomplete.
function isStart(b: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(b, { stream: true })
    return true
  } catch {
    return false
  }
}

function place(before: string): string {
  const lines = before.split(/\r\n|\r|\n/)
  return `Line ${lines.length}, column ${[...lines.at(-1)!].length + 1}`
}
