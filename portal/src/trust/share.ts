// This browser decrypts a recovery share and encrypts it again to the key of the service's nodes, so that the
// managed service in between cannot read it.
import * as api from '../api/portal'
import * as commands from '../commands'
import { anchorFor } from '../crypto/anchor'
import { base64, unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { decryptShare, type Held } from '../crypto/keys'
import { KeyLocked, isLocked, privateKeys } from '../crypto/unlocked'
import { Verifier, type EncryptedShare, type Withheld } from '../verify/verifier'
import { acceptedBy, saveAccepted } from './accepted'
import { knownOf } from './known'
import { relayed } from './node'
import { removeUsers } from './removals'
import { savedRows } from './rows'
import { saveApproved } from './seen'
import { lostKey } from './sign'
import { run, type Consent, type Known, type RecoveryInput, type Responses } from './tasks'

// Expected is what a member brings to the review of a recovery.
export interface Expected {
  policy?: string // the file, base64
  known: Known
  consent: Consent
}

// afterReview carries a member's consent on to the succession.
export const afterReview = (previous: string, policy: string | undefined, consent: Consent): RecoveryInput => ({
  previous,
  policy,
  acceptLoss: consent.loss,
  acceptChanges: consent.verdict,
  replaceOriginal: consent.replace_original,
})

export interface Ready {
  share: EncryptedShare | Withheld
  pin: db.Pin
  expected: Expected
  others: string[] // other networks in which this browser has used the encryption key
}

export async function otherNetworks(network: string, by: Held): Promise<string[]> {
  const keys = (await db.keys()).filter(
    k => k.memberId === by.memberId || (k.encryptionKey && k.encryptionKey === by.encryptionKey),
  )
  const used = (await db.signatures()).filter(s => keys.some(k => k.memberId === s.memberId))
  return [...new Set([...keys, ...used].map(x => x.network.toLowerCase()))].filter(
    x => x && x !== network.toLowerCase(),
  )
}

// Offer is sharekey.Offer of the Go code.
interface Offer {
  shares_signature?: string
}

// offered refuses an offer without a signature. The managed service could read the share, or pass off that of another network.
async function offered(network: string): Promise<Offer> {
  const offer = await api.nodeOrNone<Offer>(network, 'node/recovery/share_key', 'primary')
  if (!offer?.shares_signature)
    throw new Error(
      'The nodes have not signed that this share is theirs, so this page sends none. Submit the share from your own machine: ' +
        commands.submitShare(),
    )
  return offer
}

// reviewOf also collects what the review reads, so that the verifier that gets the share needs no further round.
async function reviewOf(pin: db.Pin, by: Held, expected: Expected) {
  const known = { ...expected.known, accepted: await acceptedBy(pin.key, by.memberId) }
  const input = { known, policy: expected.policy, rows: await savedRows(pin.network) }
  const responses: Responses = {}
  const verdict = await run('review', { service: pin.certificate, ...input }, async path => {
    const response = await relayed(pin.network)(path)
    responses[path] = { status: response.status, body: base64(response.body) }
    return response
  })
  return { verdict, recorded: { ...input, responses } }
}

// reviewAndRemove also proposes to remove the users who would return, once the member has accepted the verdict.
export async function reviewAndRemove(pin: db.Pin, by: Held, expected: Expected) {
  const reviewed = await reviewOf(pin, by, expected)
  const { verdict } = reviewed
  if (!verdict.recovery || verdict.refusal || !verdict.proof || !verdict.again?.users) return reviewed
  const hasRead = expected.consent.verdict === verdict.id
  if (!hasRead && verdict.doubts?.some(d => d.kind === 'returns')) return reviewed
  if (hasRead) await saveAccepted(pin.key, by.memberId, verdict.settles)
  await removeUsers(pin, by, verdict.again)
  return reviewOf(pin, by, expected)
}

// knownByHand is for a member who has pinned the new key, and may have typed that of the lost service.
export async function knownByHand(pin: db.Pin, typed = ''): Promise<Known> {
  const known = { ...(await knownOf(pin)), key: typed || (lostKey(pin) ?? ''), named: true }
  // A service that needs a share is not open, whatever anchor it has given. So it has replaced no key yet.
  for (const seen of Object.values(known.seen)) if (seen.replaced_by === pin.key) delete seen.replaced_by
  if (typed) known.seen[typed] = { ...known.seen[typed], anchor: known.seen[typed]?.anchor ?? anchorFor(pin, typed) }
  return known
}

// encrypt has the recovery reviewed, and encrypts the share if that passes. Without given, the member has been
// asked nothing yet, which can be enough on virtual nodes. approved takes the place of the stored pin.
export async function encrypt(network: string, by: Held, given?: Expected, approved?: db.Pin): Promise<Ready> {
  const pin = approved ?? (await db.pin(network))
  if (!pin)
    throw new Error(
      'This browser has not pinned the identity of the service, so it cannot verify the key of the nodes. Open the network, compare the fingerprint, then try again.',
    )
  if (isLocked(by)) throw new KeyLocked(by) // an approval tries again and again, and a verifier is costly
  const offer = await offered(network)
  const expected: Expected = given ?? { known: await knownByHand(pin), consent: {} }
  const { verdict, recorded } = await reviewAndRemove(pin, by, expected)
  if (!verdict.recovery || verdict.refusal)
    return { share: { verdict: { id: '', ...verdict } }, pin, expected, others: [] }
  // A restore under a new name is a copy. The original keeps what its ledger lacks.
  const lost = verdict.recovery.previous.service_key
  // The server can show any key under a second name, so a network that has had another key is no copy.
  if (!given && !pin.before?.length)
    expected.consent.copy = (await db.pins()).some(p => p.key === lost && p.network !== pin.network)
  const { body } = await api.node<{ encryptedShare: string }>(network, `gov/recovery/encrypted-shares/${by.memberId}`)
  const encrypted = unbase64(body.encryptedShare)
  const verifier = new Verifier()
  const options = { offer, serviceCert: pin.certificate, member: by.memberId }
  let secret: Uint8Array | undefined
  try {
    await verifier.ownShare(encrypted, options)
    secret = await decryptShare(privateKeys(by).decrypter!, encrypted).catch(() => {
      throw new Error(
        'Cannot decrypt the share with the key in this browser. Submit it from the machine that has the member’s encryption key.',
      )
    })
    const share = await verifier.share(secret, { ...options, review: { ...recorded, consent: expected.consent } })
    if ('sealed' in share && share.baseline) await saveApproved(pin.key, share.baseline)
    return { share, pin, expected, others: await otherNetworks(network, by) }
  } finally {
    secret?.fill(0)
    verifier.end()
  }
}
