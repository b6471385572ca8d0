import { useEffect, useRef, useState } from 'react'
import * as db from '../../crypto/db'
import { base64, hex, sha256, unbase64, utf8 } from '../../crypto/bytes'
import { decodeText, readPEM } from '../../crypto/textfile'
import { decodePEM } from '../../crypto/pem'
import { useDerived } from '../../ui/derived'
import { parseCertificate, keyFingerprint } from '../../crypto/x509'
import { verifyEntry, verifyReceipt } from '../../commands'
import { Button, Choices, Cli, Drop, Facts, Field, Hash, Panel, Title, download, plain } from '../../ui/ui'
import { Contents } from '../../verify/contents'
import { Steps } from '../../verify/steps'
import { pasted } from '../../verify/pasted'
import { useTrustFiles } from '../../verify/trust_files'
import { VerdictBox, optional, useVerification } from '../../verify/verdict'
import { Verifier, type ReceiptVerdict } from '../../verify/verifier'

let verifier: Verifier | undefined

export function readReceipt(s: string): Uint8Array {
  const t = s.trim()
  return t.startsWith('{') ? utf8(t) : unbase64(t)
}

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
function keptFileOf(pin?: db.Pin) {
  const kept = pin?.trustFile
  return kept && kept.key === pin.key ? { trustFile: kept.file, successions: kept.successions } : undefined
}

async function fingerprintsOf(pem: string): Promise<string[]> {
  const certificates = decodePEM(pem).filter(block => block.type === 'CERTIFICATE')
  return Promise.all(certificates.map(block => keyFingerprint(parseCertificate(block.bytes))))
}

export function VerifyReceipt({ links }: { links?: React.ReactNode }) {
  const [receipt, setReceipt] = useState(pasted.text.startsWith('{') ? pasted.text : '')
  const [cert, setCert] = useState(pasted.text.includes('BEGIN CERTIFICATE') ? pasted.text : '')
  const [claim, setClaim] = useState('')
  const [tx, setTx] = useState('')
  const [pins, setPins] = useState<db.Pin[]>([])
  const [anchor, setAnchor] = useState('')
  const trusted = pins.flatMap(identitiesOf)
  const chosen = useTrustFiles(() => {
    if (anchor) setCert('') // the user has not entered it
    setAnchor('')
  })
  const enterCertificate = (text: string) => {
    setAnchor('') // the text is no longer that network's pin
    setCert(text)
  }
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
      let body: Uint8Array
      try {
        body = readReceipt(receipt)
      } catch {
        throw new Error('Not a receipt. Enter the JSON that /app/receipt returns, or a COSE message in base64.')
      }
      if (!cert.includes('BEGIN CERTIFICATE') && !chosen.files.trustFile)
        throw new Error('No service certificate. Enter it, or choose a trust file or a pinned network.')
      const kept = keptFileOf(pins.find(p => p.network === anchor))
      verifier ??= new Verifier()
      return verifier.receipt(body, {
        ...(kept ?? { serviceCert: optional('The service certificate', cert), ...(await chosen.read()) }),
        tx: optional('The transaction', tx),
        claimsDigest: claim ? hex(await sha256(utf8(claim))) : undefined,
      })
    },
    [receipt, cert, claim, tx, anchor, chosen.files],
    chosen.clear,
  )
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
              if (!f) return
              const b = new Uint8Array(await f.arrayBuffer())
              // A COSE message begins so, and no text does.
              setReceipt(b[0]! >= 0x80 && b[0]! < 0xe0 ? base64(b) : decodeText(b))
            }}
          />
          <Field
            label="Receipt"
            rows={8}
            value={receipt}
            onChange={setReceipt}
            hint="JSON, also with a ledger’s entry, or a COSE message in base64"
          />
          {pins.length > 0 && (
            <Choices
              label="Trust"
              value={anchor}
              onChange={v => {
                setAnchor(v)
                chosen.clear()
                setCert(trusted.find(t => t.value === v)?.certificate ?? '')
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
            <Cli line={receipt.includes('"applicationClaims"') ? verifyEntry() : verifyReceipt()} />
          </details>
        </div>
      </div>
    </>
  )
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
      {v.verified ? (
        <p className="prose">
          {!v.transaction_id ? (
            'This receipt names no transaction. It proves only a signature over the ledger'
          ) : (
            <>
              Transaction <b>{v.transaction_id}</b> is in the ledger
            </>
          )}{' '}
          of the service with the fingerprint <span className="hash">{v.trusted}</span>. The receipt does not prove the
          time of the transaction or{' '}
          {v.entry ? 'who sent it. It proves this entry:' : 'the content of its private data.'}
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
          <Facts rows={[['Collection', plain(v.entry.collectionId)]]} />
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
