// Making or importing a member's key, with the export question.
import { useState } from 'react'
import * as db from '../crypto/db'
import { hold, keyFile, makeMember, openKeyFile, refuseLossOfKey, type Fresh } from '../crypto/keys'
import { readText } from '../crypto/textfile'
import { Button, Check, Drop, Field, Hash, download } from '../ui/ui'

export interface Made {
  memberId: string
  certificate: string
  encryptionKey?: string
}

const PASSPHRASE_MIN = 8

// MakeKey creates a key. It stops until its owner has exported the key, or accepted that there
// is no copy.
export function MakeKey({
  network,
  onDone,
  name: given,
  recovery: asked,
  done,
}: {
  network: string
  onDone: (m: Made, name: string) => void
  name?: string
  recovery?: boolean // whether to create an encryption key; the user chooses if it is undefined
  done?: string // the button that saves the key
}) {
  const [name, setName] = useState(given ?? '')
  const [recovery, setRecovery] = useState(asked ?? true)
  const [fresh, setFresh] = useState<Fresh>()
  const [passphrase, setPassphrase] = useState('')
  const [again, setAgain] = useState('')
  const [saved, setSaved] = useState('')
  const [checked, setChecked] = useState(false)
  const [accept, setAccept] = useState(false)
  const [busy, setBusy] = useState('')
  const [error, setError] = useState('')

  const make = async () => {
    setBusy(recovery ? 'Creating keys…' : 'Creating a key…')
    try {
      setFresh(await makeMember(name, recovery, new Date()))
    } catch (e) {
      setError(String(e))
    }
    setBusy('')
  }
  const exportFile = async () => {
    setBusy('Encrypting…')
    setError('')
    const file = await keyFile(fresh!, passphrase)
    setSaved(file)
    setAgain('')
    setChecked(false)
    download(`${name}-key.pem`, file, 'application/x-pem-file')
    setBusy('')
  }
  const check = async () => {
    setBusy('Checking…')
    setError('')
    try {
      await openKeyFile(saved, again)
      setChecked(true)
    } catch (e) {
      setError(e instanceof Error ? e.message : String(e))
    }
    setBusy('')
  }
  const finish = async () => {
    setBusy('Saving…')
    try {
      const { memberId, certificate, encryptionKey } = fresh!
      await db.putKey(await hold(fresh!, network, name, checked))
      onDone({ memberId, certificate, encryptionKey }, name)
    } catch (e) {
      setError(e instanceof Error ? e.message : String(e))
    }
    setBusy('')
  }

  if (!fresh) {
    return (
      <form
        className="stack"
        onSubmit={e => {
          e.preventDefault()
          if (name.trim()) void make()
        }}
      >
        <Field label="Member name" value={name} onChange={setName} hint="The name that other members see" />
        {asked === undefined && (
          <Check value={recovery} onChange={setRecovery}>
            Recovery member: also create an encryption key, and hold a recovery share
          </Check>
        )}
        {error && <p className="error">{error}</p>}
        <div className="row">
          <Button kind="primary" type="submit" disabled={!name.trim() || !!busy}>
            {busy || 'Create key'}
          </Button>
        </div>
      </form>
    )
  }
  return (
    <div className="stack">
      <p className="prose">
        The key of <b>{name}</b> was created in this browser and exists nowhere else. If it is lost, this member can no
        longer sign, and the other members have to vote for a new one.
      </p>
      <p className="small muted">
        Member <Hash value={fresh.memberId} label="the member ID" />
      </p>
      <form
        className="stack"
        onSubmit={e => {
          e.preventDefault()
          if (passphrase.length >= PASSPHRASE_MIN) void exportFile()
        }}
      >
        <Field
          label="Passphrase of the key file"
          autoFocus
          kind="password"
          value={passphrase}
          onChange={setPassphrase}
          hint={`At least ${PASSPHRASE_MIN} characters. openssl pkey can also open the file`}
        />
        <div className="row">
          <Button type="submit" disabled={passphrase.length < PASSPHRASE_MIN || !!busy}>
            Download encrypted key file
          </Button>
        </div>
      </form>
      {saved && !checked && (
        <form
          className="stack"
          onSubmit={e => {
            e.preventDefault()
            void check()
          }}
        >
          <Field
            label="Repeat the passphrase"
            kind="password"
            value={again}
            onChange={setAgain}
            hint="Checks that the passphrase opens the file"
            error={error}
          />
          <div className="row">
            <Button type="submit" disabled={!again || !!busy}>
              Check the file
            </Button>
          </div>
        </form>
      )}
      {checked && (
        <p className="s-healthy status">
          <i aria-hidden="true">●</i>The file opens with the passphrase.
        </p>
      )}
      {!checked && (
        <Check value={accept} onChange={setAccept}>
          I accept that the key is lost if this site's data is cleared
        </Check>
      )}
      {error && !saved && <p className="error">{error}</p>}
      <div className="row">
        <Button kind="primary" disabled={!(checked || accept) || !!busy} onPress={() => void finish()}>
          {busy || (done ?? 'Save the key in this browser')}
        </Button>
      </div>
    </div>
  )
}

// ImportKey reads a key file of this page or of openssl.
export function ImportKey({ network, onDone }: { network: string; onDone: (m: Made, name: string) => void }) {
  const [file, setFile] = useState('')
  const [name, setName] = useState('')
  const [passphrase, setPassphrase] = useState('')
  const [error, setError] = useState('')
  const open = async () => {
    setError('')
    try {
      const fresh = await openKeyFile(file, passphrase)
      const { memberId, certificate, encryptionKey } = fresh
      refuseLossOfKey(await db.keys(), fresh)
      await db.putKey(await hold(fresh, network, name || memberId.slice(0, 8), true))
      onDone({ memberId, certificate, encryptionKey }, name)
    } catch (e) {
      setError(e instanceof Error ? e.message : String(e))
    }
  }
  return (
    <form
      className="stack"
      onSubmit={e => {
        e.preventDefault()
        void open()
      }}
    >
      <Drop
        label="Key file"
        multiple
        onFiles={async fs => {
          setFile('')
          setFile((await Promise.all(fs.map(readText))).join('\n'))
          setName(n => n || fs[0]!.name.replace(/-key\.pem$|\.pem$/, ''))
        }}
      >
        <p className="hint">PEM file with the member's certificate and its private key (PKCS #8, encrypted or not)</p>
      </Drop>
      <Field label="Label" value={name} onChange={setName} />
      <Field label="Passphrase" kind="password" value={passphrase} onChange={setPassphrase} error={error} />
      <div className="row">
        <Button type="submit" kind="primary" disabled={!file}>
          Import
        </Button>
      </div>
    </form>
  )
}
