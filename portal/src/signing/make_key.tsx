// Making or importing a member's key. Both store it locked.
import { useState } from 'react'
import { openKeyFile, type Held } from '../crypto/keys'
import { PASSPHRASE_MIN } from '../crypto/lock'
import { readText } from '../crypto/textfile'
import { createKey, keepLocked } from '../lock/keyring'
import { NewKeyFields, notChosen, passphraseMissing } from '../lock/new_passphrase'
import { Button, Check, Drop, Field } from '../ui/ui'

export interface Made {
  memberId: string
  certificate: string
  encryptionKey?: string
}

const madeOf = ({ memberId, certificate, encryptionKey }: Held): Made => ({ memberId, certificate, encryptionKey })

function useSubmit(act: () => Promise<void>) {
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState('')
  const submit = (e: React.SyntheticEvent) => {
    e.preventDefault()
    setBusy(true)
    setError('')
    void act()
      .catch((failure: Error) => setError(failure.message || String(failure)))
      .finally(() => setBusy(false))
  }
  const problem = error && (
    <p className="error" role="alert">
      {error}
    </p>
  )
  return { busy, problem, submit }
}

// MakeKey creates a key, and downloads its file unless the owner accepts that there is no copy.
export function MakeKey({
  network,
  onDone,
  name: given,
  isNameFixed,
  recovery: asked,
  done,
}: {
  network: string
  onDone: (m: Made, name: string) => void
  name?: string
  isNameFixed?: boolean // a new key of a member keeps that member's name
  recovery?: boolean // whether to create an encryption key; the user chooses if it is undefined
  done?: string // the button that creates the key
}) {
  const [name, setName] = useState(given ?? '')
  const [recovery, setRecovery] = useState(asked ?? true)
  const [chosen, setChosen] = useState(notChosen)
  const [made, setMade] = useState<Held>() // if onDone fails, a second attempt does not make another key
  const { busy, problem, submit } = useSubmit(async () => {
    const key = made ?? (await createKey(network, name.trim(), recovery, chosen))
    setMade(key)
    setChosen(notChosen)
    onDone(madeOf(key), key.label)
  })
  const complete = made || (name.trim() && !passphraseMissing(chosen))
  return (
    <form className="stack" onSubmit={submit}>
      {made ? (
        <p className="prose">
          The key of <b>{made.label}</b> is stored in this browser.
        </p>
      ) : (
        <>
          {!isNameFixed && (
            <Field label="Member name" value={name} onChange={setName} hint="The name that other members see" />
          )}
          {asked === undefined && (
            <Check value={recovery} onChange={setRecovery}>
              Recovery member: also create an encryption key, and hold a recovery share
            </Check>
          )}
          <NewKeyFields value={chosen} onChange={setChosen} />
        </>
      )}
      {problem}
      <div className="row">
        <Button kind="primary" type="submit" disabled={!complete || busy}>
          {busy ? 'Creating the key…' : (done ?? 'Create key')}
        </Button>
      </div>
    </form>
  )
}

// ImportKey reads a key file of this page or of openssl.
export function ImportKey({
  network,
  toLock,
  onDone,
}: {
  network: string
  toLock?: Held // a key without a lock, whose file this has to be
  onDone: (m: Made, name: string) => void
}) {
  const [file, setFile] = useState('')
  const [name, setName] = useState(toLock?.label ?? '')
  const [passphrase, setPassphrase] = useState('')
  const [longer, setLonger] = useState<string>() // asked for if the file's passphrase is too short for a lock
  const encrypted = file.includes('ENCRYPTED PRIVATE KEY')
  const { busy, problem, submit } = useSubmit(async () => {
    const fresh = await openKeyFile(file, passphrase)
    if (toLock && fresh.memberId !== toLock.memberId)
      throw new Error(`This is the file of another member. Choose that of ${toLock.label}.`)
    if (encrypted && passphrase.length < PASSPHRASE_MIN && longer === undefined) return setLonger('')
    const label = name || fresh.memberId.slice(0, 8)
    onDone(madeOf(await keepLocked(fresh, longer ?? passphrase, { network, label, exported: true })), name)
  })
  return (
    <form className="stack" onSubmit={submit}>
      <Drop
        label="Key file"
        multiple
        onFiles={async fs => {
          setFile('')
          setLonger(undefined)
          setFile((await Promise.all(fs.map(readText))).join('\n'))
          setName(n => n || (fs[0]?.name.replace(/-key\.pem$|\.pem$/, '') ?? ''))
        }}
      >
        <p className="hint">PEM file with the member's certificate and its private key (PKCS #8, encrypted or not)</p>
      </Drop>
      {!toLock && <Field label="Label" value={name} onChange={setName} />}
      <Field
        label="Passphrase"
        kind="password"
        value={passphrase}
        onChange={setPassphrase}
        hint={
          file && !encrypted
            ? `The file is not encrypted. Choose at least ${PASSPHRASE_MIN} characters, which lock the key in this browser`
            : 'It opens the file, and then locks the key in this browser'
        }
      />
      {longer !== undefined && (
        <Field
          label="New passphrase"
          kind="password"
          autoFocus
          value={longer}
          onChange={setLonger}
          hint={`That of the file is too short to lock the key in this browser. Choose at least ${PASSPHRASE_MIN} characters`}
        />
      )}
      {problem}
      <div className="row">
        <Button type="submit" kind="primary" disabled={!file || busy}>
          {toLock ? 'Lock key' : 'Import'}
        </Button>
      </div>
    </form>
  )
}
