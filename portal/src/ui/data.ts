// Bytes of an application, as text for people.
import { hex } from '../crypto/bytes'

// readable returns text as it is, and other bytes as hex:….
export function readable(b: Uint8Array, cut = false): string {
  try {
    if (b.every(x => x >= 32 || [9, 10, 13].includes(x)))
      return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(b, { stream: cut })
  } catch {
    // not UTF-8
  }
  return `hex:${hex(b)}`
}

// indented spreads JSON over lines, unless that would change it, as it rounds large numbers.
export function indented(text: string): string {
  try {
    const value: unknown = JSON.parse(text)
    return JSON.stringify(value) === text.trim() ? JSON.stringify(value, null, 2) : text
  } catch {
    return text
  }
}
