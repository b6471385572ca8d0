// Activation without a dialog. Creating a key to found or join a network is the consent to it. The record of
// that consent is in this browser, so the managed service chooses neither the key nor a second service.
import type { Reply } from '../api/http'
import * as api from '../api/portal'
import * as db from '../crypto/db'
import type { Held } from '../crypto/keys'
import { activate, askState } from '../intents'
import { Differs, compare, noteComparison, ownKeys, type Comparison } from '../trust/charter'
import { curveOf, prepare, signHere, toSign, type ToSign } from './message'

export interface Consent {
  memberIds: string[]
  service?: string // the first identity that was pinned for the network
  uncheckedCode?: boolean // the founder trusts the host with the code of nodes on hardware
}

const at = (network: string) => `activate ${network.toLowerCase()}`

// allowActivation records the keys that the user has just created for a network.
export const allowActivation = async (network: string, memberIds: string[], uncheckedCode?: boolean) =>
  db.putDraft(at(network), { memberIds, service: (await db.pin(network))?.key, uncheckedCode } satisfies Consent)

// consentFor returns the keys that may be activated in the pinned service.
export async function consentFor(network: string): Promise<Consent> {
  const [given, pin] = await Promise.all([db.draft<Consent>(at(network)), db.pin(network)])
  if (!given || !pin) return { memberIds: [] }
  const service = given.service ?? pin.before?.[0]?.key ?? pin.key
  if (!given.service) await db.putDraft(at(network), { ...given, service })
  return service === pin.key ? { ...given, service } : { memberIds: [] }
}

// endConsent is for a key that is active. If it has to be activated again, its member is asked.
export async function endConsent(network: string, memberId: string) {
  const given = await db.draft<Consent>(at(network))
  const memberIds = given?.memberIds.filter(id => id !== memberId) ?? []
  await (memberIds.length ? db.putDraft(at(network), { ...given, memberIds }) : db.dropDraft(at(network)))
}

export function stateDigestOf(r: Reply<unknown>): string {
  const digest = (r.body as { stateDigest?: unknown } | undefined)?.stateDigest
  if (typeof digest !== 'string' || !/^[0-9a-f]{64}$/.test(digest))
    throw new Error('The response has no state digest. Try again in a moment.')
  return digest
}

// activateKey signs the request for the state digest and its acknowledgement, if there is consent, and
// the service is as the charter and the key say.
export async function activateKey(network: string, key: Held): Promise<Comparison | undefined> {
  const { memberIds, service, uncheckedCode } = await consentFor(network)
  if (!memberIds.includes(key.memberId)) return undefined
  const own = await ownKeys(network, key, true)
  const comparison = await compare(network, [own])
  if (!comparison.accepted) throw new Differs(comparison)
  if (comparison.uncheckedCode && !uncheckedCode)
    throw new Error(
      'The nodes claim confidential hardware, but nothing says which code they may run. Join under Members.',
    )
  await noteComparison(network, own, comparison)
  await acknowledge(network, key, service!)
  await endConsent(network, key.memberId)
  return comparison
}

// acknowledge signs the two messages of an activation, for the service that has passed the comparison.
export async function acknowledge(network: string, key: Held, service: string) {
  const send = async (what: ToSign) => {
    const p = await prepare(network, key.memberId, curveOf(key), what)
    if (p.message.service !== service) throw new Error('The identity of the service has changed. Join under Members.')
    return signHere(network, key, p)
  }
  const digest = stateDigestOf(await send(toSign('state_digest', askState(undefined, key.memberId))))
  const { txid } = await send(toSign('ack', activate(undefined, key.memberId, digest)))
  if (txid && (await api.waitCommitted(network, txid)) !== 'Committed')
    throw new Error(`Transaction ${txid} was lost when the primary changed. Try again.`)
}
