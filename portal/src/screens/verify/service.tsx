import { useRef, useState } from 'react'
import { auditService as cliLine } from '../../commands'
import { Quoted } from '../../signing/reason'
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
  const audit = async (e: React.SyntheticEvent) => {
    e.preventDefault()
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
          <form className="stack" onSubmit={audit}>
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
              <Button kind="primary" type="submit" disabled={busy}>
                {busy ? 'Auditing…' : 'Audit'}
              </Button>
            </div>
          </form>
        </Panel>
        <div ref={result} tabIndex={-1} aria-live="polite" className="stack">
          {report ? (
            <VerdictBox kind={!report.accepted ? 'refused' : report.compared ? 'verified' : 'consistent'}>
              <Report r={report} />
            </VerdictBox>
          ) : (
            <VerdictBox kind={problem ? 'refused' : undefined}>
              <Panel tone={problem ? 'red' : undefined} title={problem ? 'Cannot audit the service' : 'Result'}>
                <p>{problem || 'The result says what is verified, and what the service only reports.'}</p>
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

// headlineOf says what matters most. That no check has failed means little if the checks prove nothing.
function headlineOf(r: AuditReport): [title: string, text: string] {
  if (!r.accepted) return ['A check failed', 'Do not rely on this service until the cause is known.']
  if (!r.evidence.hardware)
    return [
      'Not confidential: the node is virtual',
      'No check failed, but no hardware protects this node. Its operator can read the data, and nothing proves which code runs.',
    ]
  if (!r.compared)
    return [
      'The identity is not compared',
      'No check failed, but this could be any service. Enter its fingerprint, from a source that you trust.',
    ]
  return ['No check failed', 'The service has the expected identity, and its node runs on confidential hardware.']
}

const Folded = ({ title, open, children }: { title: string; open?: boolean; children: React.ReactNode }) => (
  <details className="panel more" open={open}>
    <summary>{title}</summary>
    <div className="stack">{children}</div>
  </details>
)

export function Report({ r }: { r: AuditReport }) {
  const [title, meaning] = headlineOf(r)
  return (
    <>
      <Panel
        title={title}
        tone={!r.accepted ? 'red' : r.compared && r.evidence.hardware ? undefined : 'amber'}
        actions={
          <Button onPress={() => download('report.json', JSON.stringify(r, null, 2), 'application/json')}>
            Download
          </Button>
        }
      >
        <p className="prose">{meaning}</p>
        {r.accepted && r.evidence.hardware && (
          <p className="prose">
            Evidence: {r.evidence.verdict}. {r.evidence.warning && sentence(r.evidence.warning)}
          </p>
        )}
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
      <Panel title="Who can read this? (unsigned)" tone="amber">
        <ReadersAnswer answer={r.who_can_read} />
      </Panel>
      {r.proposals.map(p => (
        <Panel key={p.id} title={`Proposal ${p.id.slice(0, 12)} (unsigned)`}>
          {p.reason && <Quoted {...p.reason} />}
          <Facts
            rows={[
              ['Actions', p.actions.join(', ')],
              ['Proposed by', who(p.proposer)],
              ...p.votes.map((v): [string, React.ReactNode] => [
                sides[v.side],
                <>
                  {who(v)} ({v.basis}){v.comment && <Quoted description={v.comment} />}
                </>,
              ]),
            ]}
          />
          {!p.votes.length && <p>The record has no votes.</p>}
        </Panel>
      ))}
      <Folded title="Identities, oldest first">
        <Facts
          rows={r.identities.map(id => [
            <Hash value={id.fingerprint} />,
            id.present
              ? 'present'
              : id.endorsed
                ? `${id.first} to ${id.last}, ${r.compared ? 'endorsement verified' : 'endorsed by the present key'}`
                : 'not endorsed: reported by the service, and not verified',
          ])}
        />
      </Folded>
      <Folded title="Code (unsigned)">
        <p>The service has not signed this list or the proposals. They could be those of another service.</p>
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
      </Folded>
      <Folded title="Evidence" open={!r.evidence.accepted}>
        <Verdict v={r.evidence} />
      </Folded>
    </>
  )
}
