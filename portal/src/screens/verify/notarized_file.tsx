// Compares a file with the entry that a receipt proves.
import { useEffect, useRef, useState } from 'react'
import { Button, Drop, plain } from '../../ui/ui'
import { Hashing, digestOf, onlyFile, readSalt } from '../../verify/file_digest'
import type { FileDigest, ReceiptVerdict } from '../../verify/verifier'

const STEP = 'the entry has the file’s digest'

// obstacleOf says why a valid receipt cannot be of the file, whatever that holds, or returns ''.
function obstacleOf(v: ReceiptVerdict, hasSalt: boolean): string {
  if (v.hidden) return 'The receipt hides its entry. Ask for one that shows it.'
  if (!v.notarized) return 'The receipt proves no entry with the digest of a file.'
  if (v.notarized.salted === hasSalt) return ''
  return hasSalt
    ? 'The entry was made without a salt. Remove the salt.'
    : 'The entry was made with a salt. Choose its file too.'
}

// withFile returns a verdict that is verified only if the receipt is of exactly this file.
export async function withFile(
  v: ReceiptVerdict,
  name: string,
  hasSalt: boolean,
  digest: () => Promise<FileDigest>,
): Promise<ReceiptVerdict> {
  if (!v.verified) return v
  const refused = (hint: string, value?: string): ReceiptVerdict => ({
    verified: false,
    kind: v.kind,
    is_signature: v.is_signature,
    steps: [...v.steps, { name: STEP, value, result: 'failed' }],
    error: `the receipt is valid, but does not prove the file ${plain(name)}`,
    hint,
  })
  const obstacle = obstacleOf(v, hasSalt)
  if (obstacle) return refused(obstacle)
  const { hex, contents } = await digest()
  if (contents !== v.entry?.contents)
    return refused(`The file was changed, or the receipt${hasSalt ? ' or the salt' : ''} is of another file.`, hex)
  return { ...v, file: name, steps: [...v.steps, { name: STEP, value: hex, result: 'ok' }] }
}

export function useNotarizedFile() {
  // All that was dropped is kept: if a refused choice counted as none, the receipt alone would get “Verified”.
  const [files, setFiles] = useState<{ file?: File[]; salt?: File[] }>({})
  const [round, setRound] = useState(0) // of the inputs
  const [percent, setPercent] = useState(0)
  const hashing = useRef<AbortController>(undefined)
  useEffect(() => () => hashing.current?.abort(), [files])
  const clear = () => {
    setFiles({})
    setRound(round + 1)
  }
  const check = async (verdict: ReceiptVerdict) => {
    const file = onlyFile(files.file ?? [])
    const saltFile = onlyFile(files.salt ?? [])
    if (!file && saltFile) throw new Error('A salt alone proves nothing. Choose the notarized file too.')
    if (!file) return verdict
    const salt = saltFile && (await readSalt(saltFile))
    hashing.current?.abort()
    hashing.current = new AbortController()
    const { signal } = hashing.current
    return withFile(verdict, file.name, !!salt, () => digestOf(file, salt, signal, setPercent))
  }
  const names = [...(files.file ?? []).slice(0, 1), ...(files.salt ?? []).slice(0, 1)].map(f => plain(f.name))
  const inputs = (
    <div key={round} className="stack">
      <Drop label="Notarized file (optional)" onFiles={file => setFiles({ ...files, file })} />
      {names.length > 0 && (
        <>
          <Drop label="Salt file, if there is one" onFiles={salt => setFiles({ ...files, salt })} />
          <div className="row">
            <span className="grow muted clip">Chosen: {names.join(' and ')}</span>
            <Button kind="quiet" onPress={clear}>
              Remove
            </Button>
          </div>
        </>
      )}
    </div>
  )
  return { files, inputs, check, clear, progress: names.length > 0 && <Hashing percent={percent} /> }
}
