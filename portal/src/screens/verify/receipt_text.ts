// Reads a receipt that was pasted or chosen, and tells it from an export of entries.
import { verifyExport } from '../../commands'
import { base64, unbase64, utf8 } from '../../crypto/bytes'
import { decodeText } from '../../crypto/textfile'

// An entry of 1 MiB, escaped in JSON, beside its claim, in UTF-16.
const FILE_MAX = 32e6 // bytes

export const EXPORT_ADVICE = `Only the command line verifies exports of entries. See: ${verifyExport()}`

// isExportName reports whether a file is named like an export of entries.
export const isExportName = (name: string) => /\.(jsonl|ndjson|csv)(\.gz)?$/i.test(name)

function fieldsOf(line: string): string[] {
  try {
    return Object.keys(JSON.parse(line))
  } catch {
    return []
  }
}

// isExport is false for a single line with its own receipt, which is a receipt like any other.
function isExport(text: string): boolean {
  const [first = '', second] = text.trim().split(/\r?\n/, 2)
  if (!first.startsWith('{')) return /(^|,)"?transactionId"?(,|$)/.test(first) // the heading of CSV
  const fields = fieldsOf(first)
  if (fields.includes('manifest')) return true
  const isEntry = fields.includes('export') || fields.includes('contents')
  return isEntry && (second !== undefined || !fields.includes('receipt'))
}

function refuseExport(text: string) {
  if (isExport(text)) throw new Error(`This is an export, not a receipt. ${EXPORT_ADVICE}`)
}

export function readReceipt(text: string): Uint8Array {
  refuseExport(text)
  const trimmed = text.trim()
  try {
    return trimmed.startsWith('{') ? utf8(trimmed) : unbase64(trimmed)
  } catch {
    throw new Error('Not a receipt. Enter the JSON that /app/receipt returns, or a COSE message in base64.')
  }
}

// readReceiptFile returns a file as the text that a user would paste.
export async function readReceiptFile(f: Blob): Promise<string> {
  if (f.size > FILE_MAX) throw new Error(`Too large for a receipt: the limit is 32 MB. ${EXPORT_ADVICE}`)
  const b = new Uint8Array(await f.arrayBuffer())
  if (b[0] === 0x1f && b[1] === 0x8b) throw new Error(`This is a compressed file, not a receipt. ${EXPORT_ADVICE}`)
  if (String.fromCharCode(...b.subarray(257, 263)) === 'ustar\0')
    throw new Error('This is an archive, not a receipt. Verify a backup as a ledger.')
  if (b[0]! >= 0x80 && b[0]! < 0xe0) return base64(b) // a COSE message begins so, and no text does
  const text = decodeText(b)
  refuseExport(text)
  return text
}
