import { useEffect, useState } from 'react'
import { readPEM } from '../../crypto/textfile'
import { memberID, parsePEMCertificate } from '../../crypto/x509'
import { MakeKey } from '../../signing/make_key'
import { Button, Dialog, Drop, Field, Icon, Identifier, Panel } from '../../ui/ui'
import type { Member, Part } from './draft'

// Others lists the members that are known before the network exists. All others join later.
export function Others({ n, set }: Part) {
  const [adding, setAdding] = useState<'' | 'make' | 'paste'>('')
  const [error, setError] = useState('')
  const add = (m: Member) => {
    if (n.members.some(x => x.certificate === m.certificate)) return setError('This member is already in the list.')
    set({ members: [...n.members, m] })
    setAdding('')
  }
  const open = (what: 'make' | 'paste') => {
    setError('')
    setAdding(what)
  }
  return (
    <Panel
      title="Other members"
      actions={
        <>
          <Button onPress={() => open('make')}>Create another key</Button>
          <Button onPress={() => open('paste')}>Enter a certificate</Button>
        </>
      }
    >
      {!n.members.length && <p className="muted">You can invite them later.</p>}
      {n.members.length > 0 && (
        <ul className="steps">
          {n.members.map((m, i) => (
            <MemberLine
              key={m.certificate}
              m={m}
              onRemove={() => set({ members: n.members.filter((_, j) => j !== i) })}
            />
          ))}
        </ul>
      )}
      <Dialog title="Create a key for a member" open={adding === 'make'} onClose={() => setAdding('')}>
        <MakeKey
          network={n.name.toLowerCase()}
          onDone={(m, who) =>
            add({ name: who, certificate: m.certificate, encryptionKey: m.encryptionKey, madeHere: true })
          }
        />
        {error && (
          <p className="error" role="alert">
            {error}
          </p>
        )}
      </Dialog>
      <Dialog title="Enter a member's certificate" open={adding === 'paste'} onClose={() => setAdding('')}>
        <Certificate onDone={add} error={error} />
      </Dialog>
    </Panel>
  )
}

function Certificate({ onDone, error }: { onDone: (m: Member) => void; error: string }) {
  const [pem, setPem] = useState('')
  const [enc, setEnc] = useState('')
  const [name, setName] = useState('')
  const [problem, setProblem] = useState('')
  const add = () => {
    try {
      if ((pem + enc).includes('PRIVATE KEY'))
        throw new Error(
          'The input contains a private key. Enter only the certificate and the public key. Replace the private key: it is no longer secret.',
        )
      const c = parsePEMCertificate(pem)
      if (!['P-256', 'P-384', 'P-521'].includes(c.algorithm))
        throw new Error(`Unsupported key: ${c.algorithm}. Use a certificate with a key on P-256, P-384 or P-521.`)
      setProblem('')
      onDone({
        name: name || c.subject.replace(/^CN=/, ''),
        certificate: `${pem.trim()}\n`,
        encryptionKey: enc.trim() || undefined,
      })
    } catch (e) {
      setProblem(e instanceof Error ? e.message : 'Not a certificate. Enter a PEM certificate.')
    }
  }
  return (
    <>
      <Drop
        label="Certificate file"
        onFiles={async ([f]) => {
          setPem('')
          if (f) setPem(await readPEM(f))
        }}
      />
      <Field label="Certificate" rows={4} value={pem} onChange={setPem} error={problem || error} hint="PEM" />
      <Field
        label="Encryption key (optional)"
        rows={3}
        value={enc}
        onChange={setEnc}
        hint="PEM of an RSA public key, for a recovery member"
      />
      <Field label="Member name" value={name} onChange={setName} />
      <div className="row end">
        <Button kind="primary" onPress={add} disabled={!pem}>
          Add member
        </Button>
      </div>
    </>
  )
}

function MemberLine({ m, onRemove }: { m: Member; onRemove: () => void }) {
  const [id, setID] = useState('')
  useEffect(() => {
    void memberID(parsePEMCertificate(m.certificate).der).then(setID, () => undefined)
  }, [m.certificate])
  return (
    <li>
      <Icon name="people" />
      <div className="body">
        <b>{m.name}</b> <span className="tag">{m.encryptionKey ? 'recovery' : 'no recovery'}</span>{' '}
        <Identifier value={id} label="the member ID" />
      </div>
      <Button kind="quiet" onPress={onRemove}>
        Remove {m.name}
      </Button>
    </li>
  )
}
