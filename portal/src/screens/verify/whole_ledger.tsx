// Verifies the whole ledger of a network in this browser.
import { useState } from 'react'
import * as api from '../../api/portal'
import { Problem } from '../../api/http'
import { Button, Panel, ProblemView, bytes } from '../../ui/ui'
import { VerdictBox, useVerification } from '../../verify/verdict'
import { Verifier } from '../../verify/verifier'
import type { Trust } from '../../network/trust'
import { LedgerResult } from './ledger_result'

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

// Some servers offer complete files only. A browser cannot tell those from before a recovery from another service's.
const AFTER_RECOVERY =
  'If the service was recovered a short time ago, its key may have signed only a file that the nodes are still writing. Make a backup, which completes that file, and verify again.'

export function VerifyAll({ n, trust, chunks }: { n: api.Network; trust: Trust; chunks: Chunk[] }) {
  const [step, setStep] = useState('')
  const serviceCert = trust.pin?.certificate ?? '' // the verifier refuses an empty one
  const total = chunks.reduce((s, c) => s + c.size_bytes, 0)
  const verify = async () => {
    setStep('')
    const v = new Verifier()
    try {
      const got = await fetchAll(
        async () => (await api.ledger(n.name, 0)).chunks,
        f => api.chunk(n.name, f),
        (f, i, all) => setStep(`Fetching file ${i + 1} of ${all}: ${f}`),
      )
      const last = got.chunks.at(-1)
      if (!last)
        throw new Error(
          'The nodes are still writing the first file of the ledger. Make a backup, which completes it, and verify again.',
        )
      const { verdict } = await v.ledger(got.files, { serviceCert }, p => setStep(p.text))
      return { verdict, advice: last.committed && !verdict.trusted ? AFTER_RECOVERY : undefined }
    } finally {
      v.end()
    }
  }
  const { start, busy, problem, value } = useVerification(verify, [n.name, serviceCert])
  return (
    <Panel
      title="Verify in this browser"
      actions={
        <Button
          kind="primary"
          onPress={() => void start()}
          disabled={busy || trust.state === 'unknown'}
          why={total > SIZE_MAX ? 'Use the command line for more than 2 GB.' : undefined}
        >
          {busy ? 'Verifying…' : 'Verify the whole ledger'}
        </Button>
      }
    >
      <p className="prose muted">
        Fetches all files of the ledger, {bytes(total)}, and verifies every entry, root and signature against the pinned
        identity. The result is about those files, not about the lists below.
      </p>
      {busy && <p aria-live="polite">{step}</p>}
      {problem && (
        <VerdictBox kind="refused">
          <ProblemView error={problem} />
        </VerdictBox>
      )}
      {value && <LedgerResult v={value.verdict} advice={value.advice} />}
    </Panel>
  )
}
