// The charter of a network, and the check that precedes each activation.
import * as api from '../api/portal'
import { unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { canDecrypt, decrypts, type Held } from '../crypto/keys'
import { ownPin } from '../crypto/pin'
import { privateKeys } from '../crypto/unlocked'
import { createNetwork, type NewNetwork } from '../intents'
import { download } from '../ui/ui'
import { direct, isOpen, readJSON, relayed, type Reader } from './node'
import { run, type CharterResult, type OwnKeys } from './tasks'

const at = (network: string) => `charter ${network.toLowerCase()}`

// A charter is kept as the file's bytes, in base64: JSON.parse would respell members' data.
export const charterOf = (network: string) => db.draft<string>(at(network))
export const keepCharter = (network: string, file: string) => db.putDraft(at(network), file)
export const dropCharter = (network: string) => db.dropDraft(at(network)).then(() => endConfirmation(network))
export const saveCharter = (network: string, file: string) =>
  download(`${network}.charter.json`, unbase64(file), 'application/json')

// fetchExample reads one of the portal's own files. Like the scripts, these come from whoever serves the page.
async function fetchExample(app: NewNetwork['app']): Promise<string | undefined> {
  if (['ledger', 'sample', 'customImage'].includes(app)) return undefined
  const r = await fetch(`/portal/examples/${app}`)
  if (!r.ok) throw new Error(`This portal was built without the application ${app}. Choose another application.`)
  return r.text()
}

// makeCharter uses only the founder's input.
export const makeCharter = async (n: NewNetwork) =>
  run('makeCharter', {
    name: n.name,
    request: JSON.stringify(createNetwork(n).body),
    example: await fetchExample(n.app),
    policy: n.policy?.content,
  })

// publicPartOf is for a key without a lock whose file had only the private encryption key.
async function publicPartOf(network: string, key: Held): Promise<string | undefined> {
  const reported = (await api.members(network)).find(m => m.memberId === key.memberId)?.publicEncryptionKey
  if (!reported) return 'none'
  if (await decrypts(privateKeys(key).decrypter!, reported)) return reported
  throw new Error(
    `The service has another encryption key for ${key.label} than this browser. Do not join: somebody else would get your recovery share.`,
  )
}

// ownKeys describes a key of this browser. An imported one can have its encryption key elsewhere.
export async function ownKeys(network: string, key: Held, madeHere: boolean): Promise<OwnKeys> {
  const missing = madeHere ? 'none' : undefined
  const own = key.encryptionKey ?? (canDecrypt(key) ? await publicPartOf(network, key) : missing)
  return { name: key.label, certificate: key.certificate, encryption_keys: own ? { 'this browser': own } : {} }
}

export interface Comparison extends CharterResult {
  withCharter: boolean
  relayed: boolean // the managed service could have changed the node's responses
  uncheckedCode?: boolean // the nodes claim hardware, but no charter has said which code they may run
}

interface Options {
  charter?: string // in place of the one that is kept
  withoutCharter?: boolean
  acceptChanges?: string
}

const claimsHardware = async (read: Reader) =>
  (await readJSON<{ format: string }>(read, '/node/quotes/self')).format !== 'Insecure_Virtual'

// compare compares the pinned service with the charter, if there is one, and with members' own keys.
export async function compare(network: string, members: OwnKeys[], o: Options = {}): Promise<Comparison> {
  const pin = await ownPin(network)
  if (!pin) throw new Error('This browser has not pinned the identity of the service. Open the network when it runs.')
  const charter = o.withoutCharter ? undefined : (o.charter ?? (await charterOf(network)))
  const input = { service_certificate: pin.certificate, charter, members, accept_changes: o.acceptChanges }
  const check = async (open: boolean) => {
    const read = open ? direct(network, pin.key) : relayed(network)
    const result = await run('checkCharter', input, read)
    const uncheckedCode = result.accepted && !result.hardware && (await claimsHardware(read))
    return { ...result, withCharter: !!charter, relayed: !open, uncheckedCode }
  }
  const first = await check(await isOpen(network))
  // The opening installs the first application. If it came between two requests, their responses do not fit together.
  return !first.accepted && first.relayed && (await isOpen(network)) ? check(true) : first
}

// Differs says that a member must not activate.
export class Differs extends Error {
  constructor(readonly comparison: Comparison) {
    super(comparison.verdict)
  }
}

// The draft with this name says that a node has yet to confirm the charter, and the keys that the draft lists.
const unconfirmedAt = (network: string) => `unconfirmed ${network.toLowerCase()}`

// A founder needs the comparison even without an activation: the managed service could report the member as active.
export const expectConfirmation = (network: string) => db.putDraft(unconfirmedAt(network), [])
export const endConfirmation = (network: string) => db.dropDraft(unconfirmedAt(network))

export async function noteComparison(network: string, member: OwnKeys, c: Comparison) {
  if (!c.relayed) return
  const kept = (await db.draft<OwnKeys[]>(unconfirmedAt(network))) ?? []
  await db.putDraft(unconfirmedAt(network), [...kept.filter(m => m.certificate !== member.certificate), member])
}

const confirming = new Map<string, Promise<void>>() // by network

// confirm throws unless a node itself shows the founding and the keys that the managed service has relayed.
export function confirm(network: string): Promise<void> {
  const running = confirming.get(network) ?? askNode(network).finally(() => confirming.delete(network))
  confirming.set(network, running)
  return running
}

const CONFIRMATION_WAIT = 20_000 // milliseconds

// confirmBeforeChange lets an outstanding comparison end, which would otherwise report the member's own change as a
// difference from the charter. Members must be able to govern whatever its result is: Upkeep shows that.
export async function confirmBeforeChange(network: string): Promise<void> {
  const outstanding = await db.draft(unconfirmedAt(network))
  if (!outstanding) return
  const ended = isOpen(network).then(open => (open ? confirm(network) : undefined))
  await Promise.race([ended.catch(() => undefined), new Promise(done => setTimeout(done, CONFIRMATION_WAIT))])
}

async function askNode(network: string): Promise<void> {
  const members = await db.draft<OwnKeys[]>(unconfirmedAt(network))
  if (!members) return
  const c = await compare(network, members)
  if (c.relayed) throw new Error('The managed service reports that the service is not open.')
  if (!c.accepted) throw new Differs(c)
  await endConfirmation(network)
}
