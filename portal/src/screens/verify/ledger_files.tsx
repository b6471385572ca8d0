import { useEffect, useRef, useState } from 'react'
import { verifyGovernance, verifyLedger as cliLine } from '../../commands'
import * as db from '../../crypto/db'
import { useDerived } from '../../ui/derived'
import { Button, Choices, Cli, Drop, Field, Notice, Panel, ProblemView, Title, bytes, count } from '../../ui/ui'
import { Entries, EntryDetails, TransactionDialog } from '../../ui/ledger'
import { ledgerFilesOf } from '../../verify/archive'
import { useTrustFiles } from '../../verify/trust_files'
import { VerdictBox, optional, useVerification } from '../../verify/verdict'
import { Verifier, type LedgerResponse, type Progress, type Row } from '../../verify/verifier'
import { LedgerResult } from './ledger_result'
import { identitiesOf } from './receipt'
import { EXPORT_ADVICE, isExportName } from './receipt_text'

export function VerifyLedger({ links }: { links?: React.ReactNode }) {
  const [files, setFiles] = useState<{ name: string; blob: Blob }[]>([])
  const [cert, setCert] = useState('')
  const [contains, setContains] = useState('')
  const [progress, setProgress] = useState<Progress>()
  const known = (useDerived(db.pins, []).value ?? []).flatMap(identitiesOf)
  const network = known.find(k => k.certificate === cert)?.value ?? ''
  const chosen = useTrustFiles(() => network && setCert(''))
  const run = useRef<AbortController>(undefined)
  const total = files.reduce((n, f) => n + f.blob.size, 0)

  const verify = async (): Promise<Checked> => {
    if (files.length && files.every(f => isExportName(f.name))) throw new Error(EXPORT_ADVICE)
    const options = {
      serviceCert: optional('The service certificate', cert),
      contains: optional('The expected transaction', contains),
      rows: true,
      ...(await chosen.read()),
    }
    run.current?.abort()
    run.current = new AbortController()
    const { signal } = run.current
    setProgress(undefined)
    const found = await ledgerFilesOf(files, signal)
    const verifier = new Verifier()
    signal.addEventListener('abort', () => verifier.end())
    return { verifier, ...(await verifier.ledger(found, options, setProgress)) }
  }
  const inputs = [files, cert, contains, chosen.files]
  const { start, busy, problem, value: checked } = useVerification(verify, inputs, chosen.clear)
  useEffect(() => () => run.current?.abort(), inputs)

  return (
    <>
      <Title>Verify a ledger</Title>
      <p className="prose">
        Choose a backup’s .tar, or the directory of a ledger or of a backup. This page checks the ledger in it, and
        sends nothing. {links}
      </p>
      <Panel title="Files">
        <div className="cols">
          <Drop
            label="Files or a directory, dropped or chosen"
            multiple
            onFiles={f => setFiles(f.map(x => ({ name: x.name, blob: x })))}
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
        {known.length > 0 && (
          <Choices
            label="Trust"
            value={network}
            onChange={value => {
              chosen.clear()
              setCert(known.find(k => k.value === value)?.certificate ?? '')
            }}
            options={[...known, { value: '', name: 'Another service', text: 'enter its certificate below' }]}
          />
        )}
        {chosen.inputs}
        <Field
          label="Service certificate (optional)"
          rows={3}
          value={cert}
          onChange={setCert}
          hint="PEM, one or several. Without it or a trust file, the result does not show which service wrote the ledger"
        />
        {files.length > 0 && (
          <p>
            {count(files.length, 'file')}, {bytes(total)}.
          </p>
        )}
        {total > 2e9 && (
          <p className="s-attention">For more than 2 GB, use the command line: it is many times faster.</p>
        )}
        <div className="row">
          <Button kind="primary" onPress={start} disabled={!files.length || busy}>
            Verify
          </Button>
          {busy && <Button onPress={() => run.current?.abort()}>Stop</Button>}
        </div>
        {busy && progress && (
          <div aria-live="polite">
            <progress max={100} value={progress.percent} aria-label="Progress" />
            <p className="small muted">{progress.text}</p>
          </div>
        )}
      </Panel>
      <div aria-live="polite" className="stack">
        {problem && (
          <VerdictBox kind="refused">
            <Panel tone="red" title="Verification stopped">
              <p>{problem}</p>
            </Panel>
          </VerdictBox>
        )}
        {checked && <LedgerResult v={checked.verdict} />}
      </div>
      {checked?.verdict.consistent && <CheckedEntries {...checked} />}
      <details className="how">
        <summary>On the command line</summary>
        <Cli line={cliLine()} />
        <p className="small muted">To also replay every vote, which this page cannot do:</p>
        <Cli line={verifyGovernance()} />
      </details>
    </>
  )
}

interface Checked extends LedgerResponse {
  verifier: Verifier // which has returned the rows
}

function CheckedEntries({ verifier, verdict, rows }: Checked) {
  const [row, setRow] = useState<Row>()
  const { value: entry, error } = useDerived(
    async () => row && verifier.entry(Number(row.tx.split('.')[1])),
    [verifier, row],
  )
  return (
    <>
      <Panel title="Entries" flush>
        <Entries rows={rows} open={setRow} />
      </Panel>
      {row && (
        <TransactionDialog
          id={row.tx}
          entry={entry && { ...entry, signed: row.signed }}
          onClose={() => setRow(undefined)}
        >
          {!verdict.verified && <Notice tone="attention">This page does not know whose ledger this is.</Notice>}
          {!row.signed && <Notice tone="attention">This entry is unsigned. Anybody could have written it.</Notice>}
          {row.tx === verdict.good && (
            <Notice tone="attention">
              This is the last signature. It covers the earlier entries, but its own rows are unsigned.
            </Notice>
          )}
          {!!error && <ProblemView error={error} />}
          {entry && <EntryDetails entry={entry} />}
        </TransactionDialog>
      )}
    </>
  )
}
