import { useEffect, useRef, useState } from 'react'
import * as db from '../../crypto/db'
import { hex, sha256, utf8 } from '../../crypto/bytes'
import { readPEM } from '../../crypto/textfile'
import { decodePEM } from '../../crypto/pem'
import { useDerived } from '../../ui/derived'
import { parseCertificate, keyFingerprint } from '../../crypto/x509'
import { verifyEntry, verifyFile, verifyReceipt } from '../../commands'
import { Button, Choices, Cli, Drop, Facts, Field, Hash, Notice, Panel, Title, download, plain } from '../../ui/ui'
import { Contents, factsOf } from '../../verify/contents'
import { Steps } from '../../verify/steps'
import { pasted } from '../../verify/pasted'
import { useTrustFiles } from '../../verify/trust_files'
import { VerdictBox, optional, useVerification } from '../../verify/verdict'
import { Verifier, type ReceiptVerdict } from '../../verify/verifier'
import { useNotarizedFile } from './notarized_file'
import { readReceipt, readReceiptFile } from './receipt_text'

let verifier: Verifier | undefined

interface Identity {
  value: string
  name: string
  text: string
  certificate: string
}

// identitiesOf lists the pinned identity, and those that it has replaced: saved receipts need the one of their time.
export function identitiesOf(pin: db.Pin): Identity[] {
  const { network, certificate } = pin
  const all = [{ value: network, name: network, text: `pinned: ${db.origins[pin.how]}`, certificate }]
  for (const earlier of pin.before ?? []) {
    if (!earlier.certificate) continue // releases up to 0.3.0 kept only the fingerprint
    all.push({
      value: `${network}/${earlier.until}`,
      name: `Earlier identity of ${network}`,
      text: `pinned until ${new Date(earlier.until).toISOString().slice(0, 10)}`,
      certificate: earlier.certificate,
    })
  }
  return all
}

// keptFileOf returns a pin's trust file if that leads to the pinned key. It also verifies the receipts of earlier keys.
export function keptFileOf(pin?: db.Pin) {
  const kept = pin?.trustFile
  if (!kept || kept.key !== pin.key) return undefined
  return { trustFile: kept.file, successions: kept.successions, earlier: kept.earlier }
}

async function fingerprintsOf(pem: string): Promise<string[]> {
  const certificates = decodePEM(pem).filter(block => block.type === 'CERTIFICATE')
  return Promise.all(certificates.map(block => keyFingerprint(parseCertificate(block.bytes))))
}

export function VerifyReceipt({ links }: { links?: React.ReactNode }) {
  const [receipt, setReceipt] = useState(pasted.text.startsWith('{') ? pasted.text : '')
  const [entered, setEntered] = useState(pasted.text.includes('BEGIN CERTIFICATE') ? pasted.text : '')
  const [claim, setClaim] = useState('')
  const [tx, setTx] = useState('')
  const [pins, setPins] = useState<db.Pin[]>([])
  const [choice, setAnchor] = useState(entered ? '' : undefined)
  const anchor = choice ?? (pins.length === 1 ? pins[0]!.network : '')
  const trusted = pins.flatMap(identitiesOf)
  const cert = trusted.find(t => t.value === anchor)?.certificate ?? entered
  const chosen = useTrustFiles(() => setAnchor(''))
  const enterCertificate = (text: string) => {
    setAnchor('') // the text is no longer that network's pin
    setEntered(text)
  }
  const notarized = useNotarizedFile()
  const result = useRef<HTMLDivElement>(null)
  useEffect(() => {
    pasted.text = ''
    void db.pins().then(setPins, () => setPins([]))
  }, [])
  const fingerprints = useDerived(() => fingerprintsOf(cert), [cert]).value

  const {
    start,
    busy,
    problem,
    value: verdict,
  } = useVerification(
    async () => {
      const body = readReceipt(receipt)
      if (!cert.includes('BEGIN CERTIFICATE') && !chosen.files.trustFile)
        throw new Error(
          pins.length
            ? 'Choose the receipt’s network under Trust, or enter a service certificate or a trust file.'
            : 'No service certificate. Enter it, or choose a trust file.',
        )
      const kept = keptFileOf(pins.find(p => p.network === anchor))
      verifier ??= new Verifier()
      const verdict = await verifier.receipt(body, {
        ...(kept ?? { serviceCert: optional('The service certificate', cert), ...(await chosen.read()) }),
        tx: optional('The transaction', tx),
        claimsDigest: claim ? hex(await sha256(utf8(claim))) : undefined,
      })
      return notarized.check(verdict)
    },
    [receipt, cert, claim, tx, anchor, chosen.files, notarized.files],
    () => {
      chosen.clear()
      notarized.clear()
    },
  )
  const receiptCommand = receipt.includes('"applicationClaims"') ? verifyEntry() : verifyReceipt()
  const verify = async () => {
    await start()
    setTimeout(() => result.current?.focus(), 0)
  }

  return (
    <>
      <Title>Verify a receipt</Title>
      <p className="prose">This page verifies the receipt itself. It sends no data and needs no sign-in. {links}</p>
      <div className="cols">
        <Panel title="Input">
          <Drop
            label="Receipt file, JSON or COSE"
            onFiles={async ([f]) => {
              setReceipt('')
              if (f) setReceipt(await readReceiptFile(f))
            }}
          />
          <Field
            label="Receipt"
            rows={8}
            value={receipt}
            onChange={setReceipt}
            hint="JSON, also with a ledger’s entry, or a COSE message in base64"
          />
          {notarized.inputs}
          {pins.length > 0 && (
            <Choices
              label="Trust"
              value={anchor}
              onChange={v => {
                setAnchor(v)
                chosen.clear()
                setEntered('')
              }}
              options={[...trusted, { value: '', name: 'Another service', text: 'enter its certificate below' }]}
            />
          )}
          {chosen.inputs}
          <Drop
            label="Certificate file, such as service_cert.pem"
            onFiles={async ([f]) => {
              enterCertificate('') // if this file is refused, the earlier one must not count
              if (f) enterCertificate(await readPEM(f))
            }}
          />
          <Field
            label="Service certificate"
            rows={4}
            value={cert}
            onChange={enterCertificate}
            hint={
              fingerprints?.length ? (
                <>
                  {fingerprints.length > 1 ? 'Any of these is trusted' : 'Fingerprint'}:{' '}
                  <span className="hash">{fingerprints.map(f => f.replace(/.{4}(?=.)/g, '$& ')).join(', ')}</span>
                </>
              ) : (
                'PEM, from a source that you trust'
              )
            }
          />
          <details>
            <summary>Expected content (optional)</summary>
            <div className="stack">
              <Field label="Transaction" value={tx} onChange={setTx} hint="transaction ID, such as 2.40" />
              <Field
                label="Claim"
                value={claim}
                onChange={setClaim}
                hint="the text whose SHA-256 the application put into the receipt"
              />
            </div>
          </details>
          <div className="row">
            <Button kind="primary" onPress={verify} disabled={busy}>
              {busy ? 'Verifying…' : 'Verify'}
            </Button>
          </div>
          {busy && notarized.progress}
        </Panel>
        <div ref={result} tabIndex={-1} aria-live="polite" className="stack">
          {problem && (
            <VerdictBox kind="refused">
              <Panel tone="red" title="Cannot verify the receipt">
                <p>{problem}</p>
              </Panel>
            </VerdictBox>
          )}
          {verdict && (
            <VerdictBox kind={verdict.verified ? 'verified' : 'refused'}>
              <Verdict v={verdict} />
            </VerdictBox>
          )}
          {!problem && !verdict && (
            <Panel title="Result">
              <p className="muted">The result shows each step of the verification with the computed values.</p>
            </Panel>
          )}
          <details className="how">
            <summary>On the command line</summary>
            <Cli line={notarized.files.file?.length ? verifyFile() : receiptCommand} />
            {!!notarized.files.salt?.length && <p>Add --salt with the salt’s file.</p>}
          </details>
        </div>
      </div>
    </>
  )
}

// reachOf says what a valid receipt proves, and what it does not.
function reachOf({ entry, hidden }: ReceiptVerdict): string {
  if (hidden) return 'The receipt hides its entry. It proves no contents, collection, writer, time or tags.'
  if (entry?.writer) return 'It proves this entry, with its writer, time and tags:'
  const unproved = 'The receipt does not prove the time of the transaction or'
  return entry ? `${unproved} who sent it. It proves this entry:` : `${unproved} the content of its private data.`
}

function Verdict({ v }: { v: ReceiptVerdict }) {
  return (
    <Panel
      title={!v.verified ? 'Not verified' : v.transaction_id ? 'Verified' : 'Signed hash only'}
      tone={v.verified ? undefined : 'red'}
      actions={
        <Button onPress={() => download('verdict.json', JSON.stringify(v, null, 2), 'application/json')}>
          Download
        </Button>
      }
    >
      {v.verified && v.file !== undefined && (
        <Notice tone="healthy">
          <b>The receipt is of exactly this file: {plain(v.file)}</b>
        </Notice>
      )}
      {v.verified && v.notarized && v.file === undefined && (
        <Notice tone="attention">
          The entry records a file, but no file was compared. Choose it, and verify again.
        </Notice>
      )}
      {v.verified ? (
        <p className="prose">
          {!v.transaction_id ? (
            'This receipt names no transaction. It proves only a signature over the ledger'
          ) : (
            <>
              Transaction <b>{v.transaction_id}</b> is in the ledger
            </>
          )}{' '}
          of the service with the fingerprint <span className="hash">{v.trusted}</span>. {reachOf(v)}
        </p>
      ) : (
        <>
          <p>
            <b>{v.error}</b>
          </p>
          {v.hint && <p>{v.hint}</p>}
        </>
      )}
      {v.verified && v.entry && (
        <>
          <Facts rows={factsOf(v.entry)} />
          <Contents entry={v.entry} />
        </>
      )}
      <Steps steps={v.steps ?? []} />
      {v.verified && v.claims_digest && (
        <details>
          <summary>Digests</summary>
          <div className="tight">
            Root <Hash value={v.root} whole />
            Write set <Hash value={v.write_set_digest} whole />
            Claims <Hash value={v.claims_digest} whole />
          </div>
        </details>
      )}
    </Panel>
  )
}
