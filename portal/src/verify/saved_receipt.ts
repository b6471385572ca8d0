// A receipt as all of Synod's programs save it.
import { base64 } from '../crypto/bytes'

export function savedReceipt({ format, bytes }: { format: string; bytes: Uint8Array }): string {
  return format === 'cose' ? JSON.stringify({ cose: base64(bytes) }) : new TextDecoder().decode(bytes)
}
