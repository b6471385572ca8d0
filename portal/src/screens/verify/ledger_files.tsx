import { useRef, useState } from 'react'
import { verifyGovernance, verifyLedger as cliLine } from '../../commands'
import { Button, Cli, Drop, Field, Panel, Title, bytes, download } from '../../ui/ui'
import { Entries, EntryView } from '../../ui/ledger'
import { Verifier, type Entry, type LedgerVerdict, type Row } from '../../verify/verifier'

interface Named {
  name: string
  blob: Blob
  first: number
  last: number
  committed: boolean
}

// sortChunks sorts files into chunks and others, and reports gaps by the chunks' names.
export function sortChunks(files: { name: string; blob: Blob }[]): {
  chunks: Named[]
  others: string[]
  notes: string[]
} {
  const chunks: Named[] = []
  const others: string[] = []
  for (const f of files) {
    const m = /^ledger_(\d+)(?:-(\d+))?(\.committed)?(\.recovery)?$/.exec(f.name)
    if (m) chunks.push({ ...f, first: +m[1]!, last: m[2] ? +m[2] : 0, committed: !!m[3] })
    else others.push(f.name)
  }
  chunks.sort((a, b) => a.first - b.first)
  const notes: string[] = []
  chunks.forEach((c, i) => {
    const before = chunks[i - 1]
    if (!before && c.first !== 1) notes.push(`The ledger starts at ${c.first}: earlier chunks are missing.`)
    if (before?.last && c.first > before.last + 1)
      notes.push(`${before.last + 1} to ${c.first - 1} are missing between ${before.name} and ${c.name}.`)
    if (before?.last && c.first <= before.last) notes.push(`${before.name} and ${c.name} overlap.`)
    if (!c.committed) notes.push(`${c.name} is not committed: its last entries may still change.`)
  })
  return { chunks, others, notes }
}

export function VerifyLedger({ given, links }: { given?: { name: string; blob: Blob }[]; links?: React.ReactNode }) {
  const [files, setFiles] = useState(given ?? [])
  const [cert, setCert] = useState('')
  const [contains, setContains] = useState('')
  const [progress, setProgress] = useState<{ entries: number; bytes: number; rate: number }>()
  const [verdict, setVerdict] = useState<LedgerVerdict>()
  const [problem, setProblem] = useState('')
  const [entry, setEntry] = useState<Entry>()
  const [rows, setRows] = useState<Row[]>([])
  const run = useRef<Verifier>(undefined)
  const { chunks, others, notes } = sortChunks(files)
  const total = chunks.reduce((n, c) => n + c.blob.size, 0)

  const verify = async () => {
    run.current?.end()
    const v = (run.current = new Verifier())
    setVerdict(undefined)
    setEntry(undefined)
    setProblem('')
    const all: Row[] = []
    const began = performance.now()
    setProgress({ entries: 0, bytes: 0, rate: 0 })
    try {
      const got = await v.ledger(
        chunks,
        { serviceCert: cert.trim() || undefined, contains: contains.trim() || undefined },
        (entries, done, some) => {
          all.push(...some)
          setProgress({ entries, bytes: done, rate: done / ((performance.now() - began) / 1000) })
        },
      )
      setRows(all)
      setVerdict(got)
    } catch (e) {
      setProblem(e instanceof Error ? e.message : String(e))
    }
    setProgress(undefined)
  }

  return (
    <>
      <Title>Verify a ledger</Title>
      <p className="prose">
        Choose the directory of a ledger or of a backup. This page reads the files and does not send them. {links}
      </p>
      <Panel title="Files">
        <div className="cols">
          <Drop
            label="Files or a directory, dropped or chosen"
            multiple
            onFiles={f => {
              setFiles(f.map(x => ({ name: x.name, blob: x })))
              setVerdict(undefined) // belongs to the earlier files
              setRows([])
              setEntry(undefined)
            }}
          />
          <div className="stack">
            <Field
              label="Expected transaction (optional)"
              value={contains}
              onChange={setContains}
              hint="The latest transaction ID that you know. Without it, missing entries at the end cannot be detected"
            />
          </div>
        </div>
        <Field
          label="Service certificate (optional)"
          rows={3}
          value={cert}
          onChange={setCert}
          hint="PEM. Without it, the result does not show which service wrote the ledger"
        />
        {chunks.length > 0 && (
          <p>
            {chunks.length} chunks, {bytes(total)}, entries {chunks[0]!.first} to {chunks.at(-1)!.last || 'the end'}.
            {others.length > 0 &&
              ` Ignored files: ${others.slice(0, 5).join(', ')}${others.length > 5 ? ' and others' : ''}.`}
          </p>
        )}
        {files.length > 0 && !chunks.length && (
          <p className="error">No chunks of a ledger found. Their names begin with ledger_.</p>
        )}
        {notes.map(n => (
          <p key={n} className="s-attention">
            {n}
          </p>
        ))}
        {total > 2e9 && (
          <p className="s-attention">For more than 2 GB, use the command line: it is many times faster.</p>
        )}
        <div className="row">
          <Button kind="primary" onPress={verify} disabled={!chunks.length || !!progress}>
            Verify
          </Button>
          {progress && <Button onPress={() => run.current?.end()}>Stop</Button>}
        </div>
        {progress && (
          <div aria-live="polite">
            <progress max={total} value={progress.bytes} aria-label="Verified" />
            <p className="small muted">
              {progress.entries} entries, {bytes(progress.bytes)} of {bytes(total)}
              {progress.rate > 0 && `, ${bytes(progress.rate)}/s`}
            </p>
          </div>
        )}
      </Panel>
      <div aria-live="polite" className="stack">
        {problem && (
          <Panel tone="red" title="Verification stopped">
            <p>{problem}</p>
          </Panel>
        )}
        {verdict && <LedgerResult v={verdict} />}
      </div>
      {rows.length > 0 && (
        <Panel title="Entries" flush>
          <Entries rows={rows} open={async r => setEntry(await run.current!.entry(Number(r.tx.split('.')[1])))} />
        </Panel>
      )}
      {entry && <EntryView entry={entry} onClose={() => setEntry(undefined)} />}
      <details className="how">
        <summary>On the command line</summary>
        <Cli line={cliLine()} />
        <p className="small muted">To also replay every vote, which this page cannot do:</p>
        <Cli line={verifyGovernance()} />
      </details>
    </>
  )
}

export function LedgerResult({ v }: { v: LedgerVerdict }) {
  const services = v.services ?? []
  return (
    <Panel
      title={v.verified ? 'Intact' : 'Not verified'}
      tone={v.verified ? undefined : 'red'}
      actions={
        <Button onPress={() => download('ledger-verdict.json', JSON.stringify(v, null, 2), 'application/json')}>
          Download
        </Button>
      }
    >
      {v.error && (
        <>
          <p>
            <b>{v.error}</b>
          </p>
          {v.hint && <p>{v.hint}</p>}
        </>
      )}
      <p className="prose">
        {v.entries} entries, {v.signatures} signatures
        {v.good !== '0.0' && (
          <>
            : valid up to <b>{v.good}</b>
          </>
        )}
        . {v.verified && 'These files prove nothing about later transactions.'}
      </p>
      {v.torn && (
        <p className="s-attention">
          {v.torn.file}: the last entry is incomplete ({v.torn.size_bytes} bytes), as after a crash.
        </p>
      )}
      {services.length > 0 && (
        <div className="table">
          <table>
            <thead>
              <tr>
                <th>Service from</th>
                <th>State</th>
                <th>Key</th>
              </tr>
            </thead>
            <tbody>
              {services.map(s => (
                <tr key={s.since}>
                  <td>{s.since}</td>
                  <td>{s.status}</td>
                  <td className="hash">{s.key_id.slice(0, 16)}…</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Panel>
  )
}
