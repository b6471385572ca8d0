// What a member signs for trust files: successions, and sets of members.
import { signSuccession as cli } from '../commands'
import { text, unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import type { Held } from '../crypto/keys'
import { KeyLocked, isLocked } from '../crypto/unlocked'
import { keyFingerprint, parsePEMCertificate } from '../crypto/x509'
import { signFor } from '../signing/message'
import { acceptedBy } from './accepted'
import { checkSoon, pinWithFile } from './file'
import { direct, type Reader } from './node'
import { removeAgain } from './removals'
import { savedRows } from './rows'
import { allSeen } from './seen'
import { Refused, run, type Decision, type RecoveryInput, type Signer } from './tasks'

function publish(pin: db.Pin, key: Held, statement: string) {
  const path = 'members/successions:submit'
  return signFor(pin, key, { kind: 'succession', path, text: text(unbase64(statement)), cli: cli() })
}

// carryOut decides, stores the member's record, and only then signs. A signature that the record lacks would let
// the member sign a second history. The record belongs to the key, and outlasts pins and the key's removal.
async function carryOut(
  network: string,
  key: Held,
  decide: (s: Signer, read: Reader, pin: db.Pin) => Promise<Decision>,
  approved?: db.Pin,
) {
  if (isLocked(key)) throw new KeyLocked(key) // before the record binds the member to something unsigned
  const pin = approved ?? (await pinWithFile(network))
  const at = `record ${await keyFingerprint(parsePEMCertificate(key.certificate))}`
  const decision = await navigator.locks.request(at, async () => {
    const signer = {
      service: pin.certificate,
      network: pin.network,
      trustFile: pin.trustFile!.file,
      member: key.certificate,
      records: await db.draft<string>(at),
    }
    const decided = await decide(signer, direct(network, pin.key, pin.certificate), pin)
    if (decided.records) await db.putRecord(at, decided.records)
    return decided
  })
  const pinned = approved ?? (await db.pin(network))
  if (pinned?.key !== pin.key) throw new Error('The identity of the service has changed. Nothing was signed.')
  for (const statement of decision.statements ?? []) await publish(pin, key, statement)
  await checkSoon(network)
  return decision
}

// lostKey returns the key that this browser has trusted before the present one. Of several that the user has only
// typed, one can be of the operator's own service, so the member has to choose.
export function lostKey({ key, trustFile, before = [], succeeded, approved }: db.Pin): string | undefined {
  if (trustFile && trustFile.key !== key) return trustFile.key
  return succeeded || approved || before.length === 1 ? before.at(-1)?.key : undefined
}

// signSuccession signs that the service with this key continues the lost one. It can be repeated.
// approved takes the place of the stored pin.
export async function signSuccession(
  network: string,
  service: string,
  key: Held,
  said: RecoveryInput,
  approved?: db.Pin,
) {
  const { old_keys, again } = await carryOut(
    network,
    key,
    async (signer, read, pin) => {
      if (pin.key !== service) throw new Error('The identity of the service has changed. Nothing was signed.')
      const previous = said.previous || lostKey(pin)
      const original = (await db.pins()).find(p => p.key === previous && p.network !== pin.network)
      if (original && !said.replaceOriginal)
        throw new Refused(
          'copy',
          `this is a copy of the network ${original.network}, whose clients a signature would lead here`,
        )
      const state = {
        seen: await allSeen(),
        rows: await savedRows(network),
        accepted: await acceptedBy(service, key.memberId),
        root: pin.trustFile?.seen,
        rootKey: pin.trustFile?.key,
      }
      return run('succeed', { ...signer, ...said, previous, ...state }, read)
    },
    approved,
  )
  if (!old_keys?.length) throw new Refused('no_previous', 'this browser does not know which service was lost')
  if (again) await removeAgain(approved ?? (await pinWithFile(network)), key, again)
}

// signChange signs a proposal's members and firmware. Call it before a ballot that accepts exactly this text.
export const signChange = (network: string, key: Held, proposalId: string, proposal: string) =>
  carryOut(network, key, (signer, read) => run('vote', { ...signer, proposalId, proposal }, read))

// signMembers signs the present members, if they are those that the member has reviewed.
export const signMembers = (network: string, key: Held, digest: string) =>
  carryOut(network, key, (signer, read) => run('confirmMembers', { ...signer, digest }, read))

// Consent lets the browser sign a succession without a dialog, for members who have helped to open this service here.
interface Consent {
  service: string
  members: Record<string, RecoveryInput> // by ID
}

const consentAt = (network: string) => `succeed ${network.toLowerCase()}`

export async function allowSuccession(network: string, service: string, memberId: string, said: RecoveryInput = {}) {
  // A restore under a new name is a copy. The clients of the original must not follow it.
  if (!(await db.pin(network))?.before?.length) return
  const given = await db.draft<Consent>(consentAt(network))
  const others = given?.service === service ? given.members : {}
  await db.putDraft(consentAt(network), { service, members: { ...others, [memberId]: said } } satisfies Consent)
}

// signAllowed signs for each member with consent. A refusal needs the member, so it ends the consent.
export async function signAllowed(network: string, service: string) {
  const given = await db.draft<Consent>(consentAt(network))
  if (given?.service !== service) return
  for (const key of await db.keys()) {
    const said = given.members[key.memberId]
    if (!said) continue
    await signSuccession(network, service, key, said).catch(e => {
      if (!(e instanceof Refused) || e.reason === 'not_open' || e.reason === 'again') throw e
    })
  }
  await db.dropDraft(consentAt(network))
}
