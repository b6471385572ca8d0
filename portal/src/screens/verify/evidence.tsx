import { useRef, useState } from 'react'
import { base64, utf8 } from '../../crypto/bytes'
import { verifyEvidence as cliLine } from '../../commands'
import { Button, Check, Cli, Drop, Field, Panel, Title, download } from '../../ui/ui'
import { Verifier, type EvidenceVerdict } from '../../verify/verifier'
import { readBase64 } from '../../verify/chosen_file'
import { Verdict, kindOfEvidence } from '../../verify/steps'
import { VerdictBox, useVerification } from '../../verify/verdict'

export function VerifyEvidence({ links }: { links?: React.ReactNode }) {
  const [file, setFile] = useState<File>()
  const [text, setText] = useState('')
  const [endorsements, setEndorsements] = useState<File[]>([])
  const [uvm, setUVM] = useState<File>()
  const [policy, setPolicy] = useState<File>()
  const [round, setRound] = useState(0) // of the inputs
  const [allowVirtual, setAllowVirtual] = useState(false)
  const verifier = useRef<Verifier>(undefined)
  const result = useRef<HTMLDivElement>(null)

  const judge = async () => {
    const report = text.trim() ? base64(utf8(text)) : file && (await readBase64(file))
    if (!report) throw new Error('No evidence. Choose a file, or paste the evidence.')
    if (file && text.trim())
      throw new Error(`There is evidence both in ${file.name} and as text. Clear the text, or reload the page.`)
    verifier.current ??= new Verifier()
    return verifier.current.evidence({
      report,
      allowVirtual,
      endorsements: await Promise.all(endorsements.map(readBase64)),
      uvm: uvm && (await readBase64(uvm)),
      policy: policy && (await readBase64(policy)),
    })
  }
  const clearFiles = () => {
    setFile(undefined)
    setEndorsements([])
    setUVM(undefined)
    setPolicy(undefined)
    setRound(round + 1)
  }
  const inputs = [file, text, endorsements, uvm, policy, allowVirtual]
  const { start, busy, problem, value: verdicts } = useVerification(judge, inputs, clearFiles)
  const verify = async () => {
    await start()
    setTimeout(() => result.current?.focus(), 0)
  }

  return (
    <>
      <Title>Verify evidence of a node</Title>
      <p className="prose">
        Evidence is the hardware's signed statement about the code that a node runs. This page verifies it itself, and
        sends no data. {links}
      </p>
      <div className="cols">
        <Panel title="Input">
          <Drop
            key={`report${round}`}
            label="Evidence: a report, or the response of /node/attestations"
            onFiles={([f]) => {
              setFile(f)
              setText('')
            }}
          />
          <Field
            label="Evidence as text"
            rows={6}
            value={text}
            onChange={setText}
            hint="JSON, base64 or hex, in place of a file"
          />
          <Drop key={`policy${round}`} label="Policy file or trust file (optional)" onFiles={([f]) => setPolicy(f)} />
          <details key={round}>
            <summary>Endorsements that the evidence does not contain</summary>
            <div className="stack">
              <Drop label="Certificates of the CPU, or Intel's collateral" multiple onFiles={setEndorsements} />
              <Drop label="Endorsements of the utility VM" onFiles={([f]) => setUVM(f)} />
            </div>
          </details>
          <Check value={allowVirtual} onChange={setAllowVirtual}>
            Accept virtual evidence, which proves nothing
          </Check>
          <div className="row">
            <Button kind="primary" onPress={verify} disabled={busy}>
              {busy ? 'Verifying…' : 'Verify'}
            </Button>
          </div>
          <p className="small muted">The evidence can be of AMD SEV-SNP, Intel TDX or an Azure confidential VM.</p>
        </Panel>
        <div ref={result} tabIndex={-1} aria-live="polite" className="stack">
          {problem && (
            <VerdictBox kind="refused">
              <Panel tone="red" title="Cannot verify the evidence">
                <p>{problem}</p>
              </Panel>
            </VerdictBox>
          )}
          {verdicts?.map((v, i) => (
            <EvidenceResult
              key={i}
              v={v}
              title={verdicts.length > 1 ? `Node ${v.node_id?.slice(0, 12) ?? i + 1}` : undefined}
            />
          ))}
          {!problem && !verdicts && (
            <Panel title="Result">
              <p className="muted">The result shows each step of the verification with the values found.</p>
            </Panel>
          )}
          <details className="how">
            <summary>On the command line</summary>
            <Cli line={cliLine()} />
          </details>
        </div>
      </div>
    </>
  )
}

function EvidenceResult({ v, title }: { v: EvidenceVerdict; title?: string }) {
  const kind = kindOfEvidence(v)
  return (
    <VerdictBox kind={kind}>
      <Panel
        title={title ?? (v.accepted ? 'Accepted' : 'Refused')}
        tone={!v.accepted ? 'red' : kind === 'verified' ? undefined : 'amber'}
        actions={
          <Button onPress={() => download('verdict.json', JSON.stringify(v, null, 2), 'application/json')}>
            Download
          </Button>
        }
      >
        <Verdict v={v} />
      </Panel>
    </VerdictBox>
  )
}
