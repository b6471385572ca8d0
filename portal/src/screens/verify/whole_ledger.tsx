// Verifies the whole ledger of a network in this browser.
import { useState } from 'react'
import * as api from '../../api/portal'
import { Problem } from '../../api/http'
import { Button, Notice, Panel, ProblemView, bytes, number } from '../../ui/ui'
import { Verifier, type LedgerVerdict } from '../../verify/verifier'
import type { Trust } from '../../network/trust'
import { LedgerResult, sortChunks } from './ledger_files'

type Chunk = api.LedgerPage['chunks'][number]
const SIZE_MAX = 2e9 // bytes; the command line is faster for more

// fetchAll fetches all files that the network has now. Nodes rename a file when it is complete, and
// begin another one: then the list is read again, and what is there already is kept.
export async function fetchAll(
  list: () => Promise<Chunk[]>,
  fetch: (file: string) => Promise<Blob>,
  tell: (file: string, i: number, all: number) => void,
) {
  const have = new Map<string, Blob>()
  for (let round = 0; ; round++) {
    const chunks = await list()
    try {
      for (const [i, c] of chunks.entries()) {
        if (have.has(c.file)) continue
        tell(c.file, i, chunks.length)
        have.set(c.file, await fetch(c.file))
      }
      return { chunks, files: chunks.map(c => ({ name: c.file, blob: have.get(c.file)! })) }
    } catch (e) {
      if (round === 5 || !(e instanceof Problem) || e.code !== 'NotFetched') throw e
    }
  }
}

export function VerifyAll({ n, trust, chunks }: { n: api.Network; trust: Trust; chunks: Chunk[] }) {
  const [busy, setBusy] = useState('')
  const [verdict, setVerdict] = useState<LedgerVerdict>()
  const [later, setLater] = useState(0) // the last entry of complete files, if the present service began after it
  const [error, setError] = useState<unknown>()
  const total = chunks.reduce((s, c) => s + c.size_bytes, 0)
  const verify = async () => {
    setError(undefined)
    setVerdict(undefined)
    setLater(0)
    const v = new Verifier()
    try {
      const got = await fetchAll(
        async () => (await api.ledger(n.name, 0)).chunks,
        f => api.chunk(n.name, f),
        (f, i, all) => setBusy(`Fetching file ${i + 1} of ${all}: ${f}`),
      )
      const files = sortChunks(got.files).chunks
      const last = got.chunks.at(-1)
      if (!last)
        throw new Error(
          'The nodes are still writing the first file of the ledger. Make a backup, which completes it, and verify again.',
        )
      const progress = (e: number, b: number) => setBusy(`Verifying: ${number(e)} entries, ${bytes(b)}`)
      let result = await v.ledger(files, { serviceCert: trust.pin?.certificate }, progress)
      // Some services show complete files only. After a recovery, the new identity can be in the next one.
      if (
        !result.verified &&
        last.committed &&
        result.good !== '0.0' &&
        /does not belong to this ledger/.test(result.error ?? '')
      ) {
        const alone = await v.ledger(files, {}, progress)
        if (alone.verified) {
          result = alone
          setLater(last.last)
        }
      }
      setVerdict(result)
    } catch (e) {
      setError(e)
    }
    v.end()
    setBusy('')
  }
  return (
    <Panel
      title="Verify in this browser"
      actions={
        <Button
          kind="primary"
          onPress={() => void verify()}
          disabled={!!busy}
          why={total > SIZE_MAX ? 'Use the command line for more than 2 GB.' : undefined}
        >
          {busy ? 'Verifying…' : 'Verify the whole ledger'}
        </Button>
      }
    >
      <p className="prose muted">
        Fetches all files of the ledger, {bytes(total)}, and verifies every entry, root and signature against the pinned
        identity.
      </p>
      {busy && <p aria-live="polite">{busy}</p>}
      {error !== undefined && <ProblemView error={error} />}
      {later > 0 && (
        <Notice tone="attention">
          These files are intact, up to entry {number(later)}. The pinned identity is newer: it begins in a file that
          the nodes are still writing. Make a backup, which completes the file, and verify again.
        </Notice>
      )}
      {verdict && <LedgerResult v={verdict} />}
    </Panel>
  )
}
