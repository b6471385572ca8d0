// The digest of a notarized file, and its salt. Neither the file nor the salt leaves the browser.
import { hex, unhex, type Bytes } from '../crypto/bytes'
import { readText } from '../crypto/textfile'
import { plain } from '../ui/format'
import { FileChanged } from './chosen_file'
import { Verifier, type FileDigest } from './verifier'

const SALT_SIZE = 32 // bytes
const SALT_FILE_MAX = 4096 // bytes

export const newSalt = (): Bytes => crypto.getRandomValues(new Uint8Array(SALT_SIZE))

// saltText is the content of a salt's file, as `synod entry notarize --salt` writes it.
export const saltText = (salt: Bytes) => `${hex(salt)}\n`

// readSalt never quotes the file, which is secret.
export async function readSalt(f: File): Promise<Bytes> {
  const advice = `${plain(f.name)} is not a salt. Choose the file of 64 hex digits that was saved with the entry.`
  if (f.size > SALT_FILE_MAX) throw new Error(advice)
  const text = await readText(f).catch(cause => {
    throw new Error(`${advice} ${cause.message}`)
  })
  const digits = text.trim().toLowerCase()
  if (!/^[0-9a-f]{64}$/.test(digits)) throw new Error(advice)
  return unhex(digits)
}

// onlyFile refuses to pick one of several dropped files.
export function onlyFile(files: File[]): File | undefined {
  if (files.length > 1) throw new Error(`These are ${files.length} files. Choose one.`)
  return files[0]
}

// digestOf has a worker of its own, so that a large file holds up no verification, and can be given up at once.
export async function digestOf(
  file: File,
  salt: Bytes | undefined,
  signal: AbortSignal,
  progress: (percent: number) => void,
): Promise<FileDigest> {
  signal.throwIfAborted()
  progress(0)
  const verifier = new Verifier()
  signal.addEventListener('abort', () => verifier.end())
  const digest = await verifier.digest(file, salt, progress).finally(() => verifier.end())
  if (!digest)
    throw new FileChanged(
      `${plain(file.name)} is no readable file, or was changed after you chose it. Choose it again.`,
    )
  return digest
}

export const Hashing = ({ percent }: { percent: number }) => (
  <div className="tight">
    <span role="status">Computing the file’s digest…</span>
    <progress max={100} value={percent} aria-label="Progress of the digest" />
  </div>
)
