// The choice of a passphrase.
import { PASSPHRASE_MIN } from '../crypto/lock'
import { Check, Field } from '../ui/ui'

export interface Chosen {
  passphrase: string
  again: string
  noCopy: boolean // of a new key: its member wants no key file now
}

export const notChosen: Chosen = { passphrase: '', again: '', noCopy: false }

// passphraseMissing says what is left to do, or returns ''.
export function passphraseMissing({ passphrase, again }: Chosen): string {
  if (passphrase.length < PASSPHRASE_MIN) return `Enter a passphrase of at least ${PASSPHRASE_MIN} characters`
  return passphrase.normalize() === again.normalize() ? '' : 'Repeat the passphrase'
}

interface Props {
  value: Chosen
  onChange: (value: Chosen) => void
}

export const NewPassphrase = ({ label, value, onChange }: Props & { label: string }) => (
  <div className="pair">
    <Field
      label={label}
      kind="password"
      value={value.passphrase}
      onChange={passphrase => onChange({ ...value, passphrase })}
      hint={`At least ${PASSPHRASE_MIN} characters. Five random words are better`}
    />
    <Field
      label="Repeat the passphrase"
      kind="password"
      value={value.again}
      onChange={again => onChange({ ...value, again })}
      error={value.passphrase.startsWith(value.again) ? undefined : 'The passphrases differ'}
    />
  </div>
)

export const NewKeyFields = ({ value, onChange }: Props) => (
  <>
    <NewPassphrase label="Passphrase of your key file" value={value} onChange={onChange} />
    <p className="hint">It locks your key here, and in the downloaded file. Nobody can reset it.</p>
    <Check value={value.noCopy} onChange={noCopy => onChange({ ...value, noCopy })}>
      No file: I accept that the key is lost if this site's data is cleared
    </Check>
  </>
)
