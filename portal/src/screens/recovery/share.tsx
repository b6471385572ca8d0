// Submitting a recovery share. This browser decrypts it and encrypts it again to the key of
// the service's nodes, so that the managed service in between cannot read it.
import { useEffect, useState } from 'react'
import * as api from '../../api/portal'
import { Problem, type Reply } from '../../api/http'
import { unbase64 } from '../../crypto/bytes'
import * as commands from '../../commands'
import * as db from '../../crypto/db'
import { decryptShare, type Held } from '../../crypto/keys'
import { submitShare } from '../../intents'
import { allowSuccession } from '../../trust/sign'
import { Verifier, type EncryptedShare, type Expected, type Withheld } from '../../verify/verifier'
import { Button, Check, Cli, Dialog, Facts, Hash, Loading, ProblemView, plain } from '../../ui/ui'
import { CheckRecovery, ShareExposure, Statement, UncomparedPin } from './share_check'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'

interface Ready {
  share: EncryptedShare | Withheld
  pin: db.Pin
  expected?: Expected
  others: string[] // other networks in which this browser has used the encryption key
}

// Unproven says that the nodes have not signed which shares are theirs.
class Unproven extends Error {}

async function otherNetworks(network: string, by: Held): Promise<string[]> {
  const keys = (await db.keys()).filter(
    k => k.memberId === by.memberId || (k.encryptionKey && k.encryptionKey === by.encryptionKey),
  )
  const used = (await db.signatures()).filter(s => keys.some(k => k.memberId === s.memberId))
  return [...new Set([...keys, ...used].map(x => x.network.toLowerCase()))].filter(
    x => x && x !== network.toLowerCase(),
  )
}

async function offered(network: string) {
  try {
    return (await api.node<{ shares_signature?: string }>(network, 'node/recovery/share_key', 'primary')).body
  } catch (e) {
    if (!(e instanceof Problem) || e.status !== 404) throw e
    throw new Error(
      'The nodes run a release that does not accept encrypted shares. The managed service could read an unencrypted share, so this page sends none. Submit the share from your own machine: ' +
        commands.submitShare(),
    )
  }
}

// With unproven, the member accepts that nothing shows which service the share is of.
export async function encrypt(network: string, by: Held, unproven: boolean, expected?: Expected): Promise<Ready> {
  const pin = await db.pin(network)
  if (!pin)
    throw new Error(
      'This browser has not pinned the identity of the service, so it cannot verify the key of the nodes. Open the network, compare the fingerprint, then try again.',
    )
  // The share's mark is not enough: the node chooses the share, and one from a truncated ledger or of its own has none.
  if (pin.anchor?.hardware && !expected) return { share: { needsPolicy: true }, pin, others: [] }
  const offer = await offered(network)
  const founding = expected && (await api.nodeOrNone(network, 'node/founding'))
  const { body } = await api.node<{ encryptedShare: string }>(network, `gov/recovery/encrypted-shares/${by.memberId}`)
  const encrypted = unbase64(body.encryptedShare)
  if (!offer.shares_signature && !unproven) throw new Unproven()
  const verifier = new Verifier()
  const options = { offer, serviceCert: pin.certificate, member: by.memberId }
  let secret: Uint8Array | undefined
  try {
    if (offer.shares_signature) await verifier.ownShare(encrypted, options)
    secret = await decryptShare(by.decrypter!, encrypted).catch(() => {
      throw new Error(
        'Cannot decrypt the share with the key in this browser. Submit it from the machine that has the member’s encryption key.',
      )
    })
    const share = await verifier.share(secret, { ...options, founding, ...expected })
    if (!('needsPolicy' in share) && (pin.code || pin.anchor?.hardware) && !share.hardware)
      throw new Error(
        'The share was not sent: this node has no hardware attestation, but earlier nodes of this service had one. Ask the operator why.',
      )
    return { share, pin, expected, others: await otherNetworks(network, by) }
  } finally {
    secret?.fill(0)
    verifier.end()
  }
}

export function SubmitShare({
  n,
  by,
  threshold,
  onClose,
  onDone,
}: {
  n: api.Network
  by: Held
  threshold?: number
  onClose: () => void
  onDone: (r: Reply<unknown>) => void
}) {
  const [ready, setReady] = useState<Ready>()
  const [error, setError] = useState<unknown>()
  const [compared, setCompared] = useState(false)
  const [known, setKnown] = useState(false)
  const [unproven, setUnproven] = useState(false)
  useEffect(() => {
    let live = true
    setError(undefined)
    encrypt(n.name, by, unproven).then(
      r => live && setReady(r),
      e => live && setError(e),
    )
    return () => {
      live = false
    }
  }, [n.name, by, unproven])
  const title = `Submit the share of ${by.label}`
  if (!ready) {
    return (
      <Dialog title={title} open onClose={onClose}>
        {error === undefined ? (
          <Loading what="the key of the nodes" />
        ) : error instanceof Unproven ? (
          <>
            <p className="prose s-attention">
              The nodes have not signed that this share is of this network, as those of release 0.2.0 do not. The
              managed service could offer your share of another network. It is safer to submit the share from your own
              machine:
            </p>
            <Cli line={commands.submitShare(n.status.appUri)} />
            <Check value={unproven} onChange={setUnproven}>
              My encryption key holds no share in any other network
            </Check>
          </>
        ) : (
          <ProblemView error={error} />
        )}
        <div className="row end">
          <Button onPress={onClose}>Cancel</Button>
        </div>
      </Dialog>
    )
  }
  const { share, pin, expected, others } = ready
  if ('needsPolicy' in share) {
    const check = async (expected: Expected) => setReady(await encrypt(n.name, by, unproven, expected))
    return <CheckRecovery pin={pin} withheld={share} check={check} onClose={onClose} />
  }
  const code = { measurement: share.measurement ?? '', hostData: share.hostData ?? '' }
  if (
    share.hardware &&
    !share.checked &&
    !known &&
    (pin.code?.measurement !== code.measurement || pin.code.hostData !== code.hostData)
  ) {
    const go = async () => {
      await db.changePin(pin, now => ({ ...now, code }))
      setKnown(true)
    }
    return (
      <Dialog title="Compare the code of the nodes" open onClose={onClose}>
        <p className="prose">
          The hardware attests that only this code can decrypt the share. It does not attest that members accepted the
          code: other code could disclose the share. Compare both values with your own records.
        </p>
        <Facts
          rows={[
            ['Measurement', <Hash value={code.measurement} whole />],
            ['Host data', <Hash value={code.hostData} whole />],
          ]}
        />
        <Check value={compared} onChange={setCompared}>
          Both values match the code that members accepted
        </Check>
        <div className="row end">
          <Button onPress={onClose}>Cancel</Button>
          <Button kind="primary" disabled={!compared} onPress={() => void go()}>
            Continue
          </Button>
        </div>
      </Dialog>
    )
  }
  return (
    <SignDialog
      network={n.name}
      title={title}
      open
      only={by.memberId}
      onClose={onClose}
      onDone={r => void allowSuccession(n.name, pin.key, by.memberId, expected).finally(() => onDone(r))}
      make={id => toSign('recovery_share', submitShare(n.status.appUri, id, share.sealed))}
    >
      <ShareExposure share={share} threshold={threshold} />
      {share.checked && <Statement checked={share.checked} />}
      {!share.hardware && others.length > 0 && (
        <p className="s-attention">
          You use this encryption key in another network too: {plain(others.join(', '))}. Whoever controls these virtual
          nodes can make them ask for your share of that network. Go on only if you trust them with it.
        </p>
      )}
      {pin.before && <p className="small muted">Once the service is open, this browser also signs its succession.</p>}
      <UncomparedPin pin={pin} />
    </SignDialog>
  )
}
