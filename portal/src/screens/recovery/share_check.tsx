// The check of a recovery's founding statement, which each share needs.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as api from '../../api/portal'
import type { Digests } from '../../crypto/anchor'
import type { Pin } from '../../crypto/db'
import { knownByHand, type Expected } from '../../trust/share'
import type { Consent } from '../../trust/tasks'
import { Button, Dialog, Drop, Facts, Field, Hash, Mark, ProblemView, count, dateTime, plain } from '../../ui/ui'
import type { Checked, Withheld } from '../../verify/verifier'
import { readBase64 } from '../../verify/chosen_file'
import { Doubts, Refusal } from './doubts'

// CheckRecovery asks for what only the member knows.
export function CheckRecovery({
  pin,
  withheld,
  check,
  onClose,
}: {
  pin: Pin
  withheld: Withheld
  check: (e: Expected) => Promise<void>
  onClose: () => void
}) {
  const [policy, setPolicy] = useState<string>()
  // Of several identities, the first may be long replaced, and the last may be the operator's own service.
  const before = pin.before ?? []
  const [previous, setPrevious] = useState(before.length === 1 ? before[0]!.key : '')
  const [consent, setConsent] = useState<Consent>({})
  const [error, setError] = useState<unknown>()
  const [busy, setBusy] = useState(false)
  const typed = previous.replace(/[\s:]/g, '').toLowerCase()
  const key = before.find(b => b.certificateDigest === typed)?.key ?? typed
  const { verdict } = withheld
  const review = async () => check({ policy, known: await knownByHand(pin, key), consent })
  const isNamed = key.length === 64 || (!key && !policy)
  const go = async () => {
    setError(undefined)
    setBusy(true)
    await review().catch(setError)
    setBusy(false)
  }
  return (
    <Dialog title="Check the recovery" open onClose={onClose}>
      <p className="prose">
        The share was not sent yet. On hardware, this browser sends it only to code that your policy file allows. Use
        your own file and your own records, not those of the operator.
      </p>
      <Drop
        label="Policy file"
        onFiles={async ([f]) => {
          setPolicy(undefined) // if this file is refused, the earlier one must not count
          setPolicy(f && (await readBase64(f)))
        }}
      />
      {before.length > 1 && (
        <>
          <p className="s-attention">
            This browser has known several identities. Enter that of the last service that you know to be yours, not
            that of a recovery that nobody has checked.
          </p>
          <Facts rows={before.map(b => [`Known until ${dateTime(b.until)}`, <Hash value={b.key} whole />])} />
        </>
      )}
      <Field label="Fingerprint of the lost service, 64 hex digits" value={previous} onChange={setPrevious} />
      {verdict.refusal ? (
        <Refusal finding={verdict.refusal} network={pin.network} />
      ) : (
        <Doubts verdict={verdict} consent={consent} onChange={setConsent} beside={!before.length} />
      )}
      {error !== undefined && <ProblemView error={error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button kind="primary" disabled={busy || !isNamed} onPress={() => void go()}>
          Check
        </Button>
      </div>
    </Dialog>
  )
}

// ShareExposure says who can read a share, and the secrets that it protects. A policy file can allow virtual code.
export const ShareExposure = ({ checked, threshold }: { checked: Checked; threshold?: number }) => (
  <>
    <p className="prose">
      {!checked.hardware ? (
        <>
          These nodes are virtual: their operator can read your share, and with{' '}
          {threshold ? count(threshold, 'share') : 'enough shares'} all private data. <Mark kind="reported" />
        </>
      ) : (
        'The hardware attests that only code that your policy file allows can read your share.'
      )}
    </p>
    {checked.hardware && !checked.ceiling && (
      <p className="s-attention">
        The node has attestation.allow_virtual_nodes. If the join policy allows a virtual node and it is trusted, its
        operator can read all private data.
      </p>
    )}
  </>
)

// SharedKey warns of other networks with the same encryption key. One that is gone still gets a note: its backups
// can outlast it, and a hostile server could call any network deleted.
export function SharedKey({ others }: { others: string[] }) {
  const { data } = useQuery({ queryKey: ['summary'], queryFn: () => api.summary(), enabled: others.length > 0 })
  const gone = others.filter(name => data?.networks.every(n => n.name.toLowerCase() !== name))
  const present = others.filter(name => !gone.includes(name))
  return (
    <>
      {present.length > 0 && (
        <p className="s-attention">
          You use this encryption key in another network too: {plain(present.join(', '))}. Whoever controls these
          virtual nodes can make them ask for your share of that network. Go on only if you trust them with it.
        </p>
      )}
      {gone.length > 0 && (
        <p className="small muted">
          You once used this key in {plain(gone.join(', '))}, which the managed service no longer lists. If a copy of
          that ledger remains, these nodes could ask for your share of it.
        </p>
      )}
    </>
  )
}

const groups: [keyof Digests, string][] = [
  ['constitution', 'Constitution'],
  ['members', 'Members'],
  ['join_policy', 'Join policy'],
  ['rules', 'Other rules'],
  ['application', 'Application'],
  ['users', 'Users'],
  ['shares', 'Encrypted shares'],
  ['access', 'Access tables'],
]

// Statement shows what members can compare with each other.
export function Statement({ checked }: { checked: Checked }) {
  const anchor = checked.seen
  const shown = groups.filter(([group]) => checked.tables[group] || anchor?.tables[group])
  return (
    <>
      <Facts
        rows={[
          ['Founding statement', <Hash value={checked.digest} />],
          ['Ledger up to', checked.previous.last],
          ['Snapshot', checked.previous.snapshot ? <Hash value={checked.previous.snapshot} /> : 'none'],
          ...shown.map(([group, name]): [string, React.ReactNode] => [
            name,
            <>
              {checked.tables[group] ? <Hash value={checked.tables[group]} /> : 'none'}{' '}
              {anchor?.tables[group] &&
                (anchor.tables[group] === checked.tables[group] ? (
                  'as you saw it last'
                ) : (
                  <b className="s-attention">changed since you saw it last</b>
                ))}
            </>,
          ]),
        ]}
      />
      {anchor && (
        <p className="muted">
          You saw transaction {anchor.committed} last. The managed service could have hidden later ones: compare with
          other members.
        </p>
      )}
      {!anchor && (
        <p className="s-attention">
          This browser has no anchor of the lost service, so nothing shows whether the ledger was cut. Compare the last
          transaction with the records of other members.
        </p>
      )}
    </>
  )
}

// StatementDetails keeps the digests for auditors. Members read the changes in words.
export const StatementDetails = ({ checked }: { checked: Checked }) => (
  <details className="how">
    <summary>Details of the recovery, to compare with other members</summary>
    <Statement checked={checked} />
  </details>
)

// UncomparedPin warns of a pin that is the word of the managed service, also if this browser created the network.
export const UncomparedPin = ({ pin }: { pin: Pin }) =>
  pin.how !== 'by you' &&
  pin.how !== 'check code' && (
    <p className="s-attention">
      This browser has the identity of the service from the operator, and it was not compared. Compare the fingerprint
      with other members first: <Hash value={pin.key} label="the fingerprint" whole />
    </p>
  )
