import { base64 } from '../crypto/bytes'

// readBase64 reads a chosen file when it is used: browsers do not report that a user has edited it
// and chosen it again.
export async function readBase64(f: File): Promise<string> {
  try {
    return base64(new Uint8Array(await f.arrayBuffer()))
  } catch {
    throw new FileChanged(`${f.name} was changed after you chose it. Choose it again.`)
  }
}

// FileChanged means that the chosen files have to be chosen again, in new inputs.
export class FileChanged extends Error {}
