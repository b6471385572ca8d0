import { base64 } from '../crypto/bytes'

// readBase64 reads a chosen file when it is used, so that a later edit is noticed. An empty file is refused: the
// verifier would take it for one that was not chosen, and skip its check.
export async function readBase64(f: File): Promise<string> {
  const content = await f.arrayBuffer().catch(() => {
    throw new FileChanged(`${f.name} was changed after you chose it. Choose it again.`)
  })
  if (!content.byteLength) throw new Error(`${f.name} is empty. Choose a file with content.`)
  return base64(new Uint8Array(content))
}

// FileChanged means that a file has to be chosen again, in a new input: browsers do not report that a user has
// chosen the same name again.
export class FileChanged extends Error {}
