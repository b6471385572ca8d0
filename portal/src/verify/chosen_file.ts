import { base64 } from '../crypto/bytes'

// content reads a chosen file when it is used: browsers do not report that a user has edited it
// and chosen it again.
export async function content(f: File): Promise<string> {
  try {
    return base64(new Uint8Array(await f.arrayBuffer()))
  } catch {
    throw new Changed(`${f.name} was changed after you chose it. Choose it again.`)
  }
}

// Changed means that the chosen files have to be chosen again, in new inputs.
export class Changed extends Error {}
