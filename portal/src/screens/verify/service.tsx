import { useRef, useState } from 'react'
import { auditService as cliLine } from '../../commands'
import { Button, Cli, Drop, Facts, Field, Hash, Panel, Title, download } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { Steps, Verdict, sentence } from '../../verify/steps'
import { VerdictBox, optional, useVerification } from '../../verify/verdict'
import { Verifier, type AuditReport } from '../../verify/verifier'
import { ReadersAnswer } from '../../verify/who_can_read'

// VerifyService audits a service. recordOf gets the record for an address, in base64: a browser cannot reach a node.
export function VerifyService({
  links,
  recordOf,
}: {
  links?: React.ReactNode
  recordOf?: (address: string) => Promise<string>
}) {
  const [address, setAddress] = useState('')
  const [fingerprint, setFingerprint] = useState('')
  const [files, setFiles] = useState<{ record?: File; receipt?: File; policy?: File }>({})
  const [round, setRound] = useState(0) // of the inputs
  const verifier = useRef<Verifier>(undefined)
  const result = useRef<HTMLDivElement>(null)

  const judge = async () => {
    const record = address.trim() ? await recordOf?.(address) : files.record && (await readBase64(files.record))
    if (!record) throw new Error(recordOf ? 'Enter an address, or choose a record.' : 'Choose a record.')
    verifier.current ??= new Verifier()
    return verifier.current.audit({
      record,
      fingerprint: optional('The fingerprint', fingerprint) ?? '',
      receipt: files.receipt && (await readBase64(files.receipt)),
      policy: files.policy && (await readBase64(files.policy)),
    })
  }
  const clearFiles = () => {
    setFiles({})
    setRound(round + 1)
  }
  const { start, busy, problem, value: report } = useVerification(judge, [address, fingerprint, files], clearFiles)
  const audit = async () => {
    await start()
    setTimeout(() => result.current?.focus(), 0)
  }
  const drop = (name: keyof typeof files, label: string) => (
    <Drop
      key={name + round}
      label={label}
      onFiles={([f]) => {
        setFiles(old => ({ ...old, [name]: f }))
        if (name === 'record') setAddress('')
      }}
    />
  )

  return (
    <>
      <Title>Audit a service</Title>
      <p className="prose">
        Shows the identities of a service, its code, and who voted for it. This page checks the signatures itself, and
        needs no sign-in. {links}
      </p>
      <div className="cols">
        <Panel title="Input">
          {recordOf && (
            <Field
              label="Address"
              value={address}
              onChange={setAddress}
              hint="https://HOST:PORT of a network of this managed service"
            />
          )}
          {drop('record', 'Record of any service, from the command below')}
          <Cli line={cliLine()} />
          <Field
            label="Fingerprint (optional)"
            value={fingerprint}
            onChange={setFingerprint}
            hint="from a source that you trust"
          />
          {drop('receipt', 'Receipt, also from before a recovery (optional)')}
          {drop('policy', 'Policy file or trust file (optional)')}
          <div className="row">
            <Button kind="primary" onPress={audit} disabled={busy}>
              {busy ? 'Auditing…' : 'Audit'}
            </Button>
          </div>
        </Panel>
        <div ref={result} tabIndex={-1} aria-live="polite" className="stack">
          {report ? (
            <VerdictBox kind={!report.accepted ? 'refused' : report.compared ? 'verified' : 'consistent'}>
              <Report r={report} />
            </VerdictBox>
          ) : (
            <VerdictBox kind={problem ? 'refused' : undefined}>
              <Panel tone={problem ? 'red' : undefined} title={problem ? 'Cannot audit the service' : 'Result'}>
                <p>{problem || "The result says what is verified, and what is only the service's word."}</p>
              </Panel>
            </VerdictBox>
          )}
        </div>
      </div>
    </>
  )
}

type Member = AuditReport['proposals'][number]['proposer']
const who = (m: Member) => m.id.slice(0, 12) + (m.name ? ` ${JSON.stringify(m.name)}` : '')

const sides = { for: 'For', against: 'Against', unknown: 'Side unknown' }

function Report({ r }: { r: AuditReport }) {
  return (
    <>
      <Panel
        title={r.accepted ? 'No check failed' : 'A check failed'}
        tone={!r.accepted ? 'red' : r.compared && r.evidence.hardware ? undefined : 'amber'}
        actions={
          <Button onPress={() => download('report.json', JSON.stringify(r, null, 2), 'application/json')}>
            Download
          </Button>
        }
      >
        {r.problems.map(text => (
          <p key={text} className="error">
            {sentence(text)}
          </p>
        ))}
        <Facts
          rows={[
            ['Service (unsigned)', `${r.address} (${r.service_status}), recorded ${r.time}`],
            [
              'Fingerprint',
              <>
                <Hash value={r.fingerprint} whole /> {r.compared ? 'as expected' : 'not compared'}
              </>,
            ],
          ]}
        />
        {r.notes.map(text => (
          <p key={text} className="small muted">
            {sentence(text)}
          </p>
        ))}
      </Panel>
      {r.receipt && (
        <Panel title={`Receipt ${!r.receipt.verified ? 'not verified' : r.compared ? 'verified' : 'consistent'}`}>
          {r.receipt_by && (
            <p>
              {r.receipt.transaction_id ? `Transaction ${r.receipt.transaction_id}` : 'A root of the ledger'}, by
              identity <Hash value={r.receipt_by} />
            </p>
          )}
          <Steps steps={r.receipt.steps} />
        </Panel>
      )}
      <Panel title="Identities, oldest first">
        <Facts
          rows={r.identities.map(id => [
            <Hash value={id.fingerprint} />,
            id.present
              ? 'present'
              : id.endorsed
                ? `${id.first} to ${id.last}, ${r.compared ? 'endorsement verified' : 'endorsed by the present key'}`
                : "not endorsed: only the service's word",
          ])}
        />
      </Panel>
      <Panel title="Who can read this? (unsigned)" tone="amber">
        <ReadersAnswer answer={r.who_can_read} />
      </Panel>
      <Panel title="Code (unsigned)" tone="amber">
        <p>The service has not signed this list or the proposals below. They could be those of another service.</p>
        <Facts
          rows={r.code.map(c => [
            c.kind,
            <>
              <div className="hash">{c.value}</div>
              <div className="hash muted">{c.detail}</div>
              {c.origin}
            </>,
          ])}
        />
      </Panel>
      {r.proposals.map(p => (
        <Panel key={p.id} title={`Proposal ${p.id.slice(0, 12)} (unsigned)`} tone="amber">
          <Facts
            rows={[
              ['Actions', p.actions.join(', ')],
              ['Proposed by', who(p.proposer)],
              ...p.votes.map((v): [string, string] => [sides[v.side], `${who(v)} (${v.basis})`]),
            ]}
          />
          {!p.votes.length && <p>The record has no votes.</p>}
        </Panel>
      ))}
      <Panel title="Evidence">
        <Verdict v={r.evidence} />
      </Panel>
    </>
  )
}
