// What a member is shown before signing. All of it is computed from the bytes that are signed: nothing
// here asks the managed service, and nothing is left out, shortened or rewritten.
import { hex, sha256, text as decode, utf8, type Bytes } from './crypto/bytes'
import * as cose from './crypto/cose'
import { decodeOne, decodePEM, encodePEM } from './crypto/pem'
import { keyFingerprint, memberID, parseCertificate } from './crypto/x509'
import { acceptBallot, type Action } from './intents'
import { readReason, splitComment, type Reason } from './reason'

export interface Message extends Omit<cose.Parsed, 'signature'> {
  text: string // the payload
  digest: string // of the bytes to sign, in hex
}

export async function readMessage(u: cose.Unsigned): Promise<Message> {
  const m = cose.parseUnsigned(u.tbs)
  return { ...m, text: decode(m.payload), digest: hex(await u.digest()) }
}

export interface MemberKeys {
  memberId: string
  certificate: string
  encryptionKey?: string
  checkCode: string // what two people compare before they trust the keys
}

// readKeys returns a member's keys with their check code. Sign these keys, not the given texts: there,
// a node could find other keys.
export async function readKeys(certificate: string, encryptionKey?: string): Promise<MemberKeys> {
  const { der } = parseCertificate(decodeOne(certificate, 'CERTIFICATE'))
  const memberId = await memberID(der)
  const key = encryptionKey ? encodePEM('PUBLIC KEY', decodeOne(encryptionKey, 'PUBLIC KEY')) : undefined
  const digest = await digestOf(`${memberId}\n${(key ?? '').replace(/-----[^-]+-----|\s/g, '')}`)
  return {
    memberId,
    certificate: encodePEM('CERTIFICATE', der),
    encryptionKey: key,
    checkCode: digest.slice(0, 32).replace(/(....)(?!$)/g, '$1 '),
  }
}

export const addMember = (k: MemberKeys, name: string): Action => ({
  name: 'set_member',
  args: { cert: k.certificate, encryption_pub_key: k.encryptionKey, member_data: { identifier: name } },
})

export interface Ballot {
  script: string
  comment?: string
  vote?: 'for' | 'against' // undefined: only the script knows
  only?: string // the SHA-256 of the one text that it accepts
}

export function readBallot(payload: string): Ballot | undefined {
  const script = fields(parse(payload)).ballot
  if (typeof script !== 'string') return undefined
  const { comment, code } = splitComment(script)
  const only = /"([0-9a-f]{64})"/.exec(code)?.[1]
  if (only && code === acceptBallot(only)) return { script, comment, vote: 'for', only }
  // No line break after return: that would end the statement.
  const fixed = /^export function vote *\([\w, ]*\) *\{\s*return +(true|false);?\s*\}\s*$/.exec(code)?.[1]
  return { script, comment, vote: fixed ? (fixed === 'true' ? 'for' : 'against') : undefined }
}

// Item is a value in a proposal. A long one is a text of its own, the others are JSON or words.
export interface Item {
  name: string
  value: string
  long?: boolean
}

export interface Proposal {
  digest: string // of the text
  actions: { action: Action; items: Item[] }[]
  reason?: Reason
  rest: Item[] // what else the text has; all of it, if it has no actions
}

// Known says what this browser knows about IDs and fingerprints from its own records.
export type Known = Map<string, string>

export async function readProposal(text: string, known: Known = new Map()): Promise<Proposal> {
  const digest = await digestOf(text)
  const { actions, ...rest } = fields(parse(text))
  if (!Array.isArray(actions) || !actions.length || actions.some(a => typeof fields(a).name !== 'string'))
    return { digest, actions: [], rest: [{ name: 'Text', value: text, long: true }] }
  const reason = readReason(rest.reason)
  return {
    digest,
    reason,
    actions: await Promise.all(actions.map(async action => ({ action, items: await itemsOfAction(action, known) }))),
    rest: await itemsOfFields('', reason ? without(rest, 'reason') : rest, known),
  }
}

async function itemsOfAction({ name, args, ...rest }: Action, known: Known): Promise<Item[]> {
  const { cert, encryption_pub_key: key, bundle } = fields(args)
  const isBundle = name === 'set_js_app' && bundle !== undefined
  const items = [
    ...(isBundle
      ? [...(await itemsOfBundle(bundle, known)), ...(await itemsOfFields('', without(args, 'bundle'), known))]
      : isObject(args)
        ? await itemsOfFields('', args, known)
        : await itemsOf('args', args ?? undefined, known)),
    ...(await itemsOfFields('beside the arguments: ', rest, known)),
  ]
  if (name !== 'set_member') return items
  const share = { name: 'Recovery share', value: key ? 'yes: the proposal has an encryption key' : 'no' }
  const single = onlyBlocks(cert, 'CERTIFICATE')?.length === 1 && (!key || onlyBlocks(key, 'PUBLIC KEY')?.length === 1)
  const keys = single ? await readKeys(cert as string, key as string | undefined).catch(() => undefined) : undefined
  if (key && fields(args).recovery_role === 'NonParticipant') share.value = 'no'
  if (key && fields(args).recovery_role === 'Owner')
    share.value = 'the whole key: this member alone can decrypt all data'
  return [
    { name: 'Check code', value: keys?.checkCode ?? 'none: the keys are damaged or have other text beside them' },
    share,
    ...items,
  ]
}

async function itemsOfBundle(bundle: unknown, known: Known): Promise<Item[]> {
  const { modules, ...rest } = fields(bundle)
  const isFile = (m: unknown) =>
    Object.keys(fields(m)).length === 2 && typeof fields(m).name === 'string' && typeof fields(m).module === 'string'
  if (!Array.isArray(modules) || !modules.every(isFile)) return itemsOf('bundle', bundle, known)
  return [
    ...modules.map(m => ({ name: `File ${JSON.stringify(m.name)}`, value: m.module, long: true })),
    { name: 'Endpoints and their settings', value: JSON.stringify(rest, null, 2), long: true },
  ]
}

const LINE_MAX = 200 // characters
const FIELDS_MAX = 50 // of an object that is shown field by field

async function itemsOfFields(prefix: string, v: Fields, known: Known): Promise<Item[]> {
  // Only the rows that this file adds begin with a capital, so no argument can pose as one.
  const nameOf = (key: string) =>
    prefix + (/^[\w-]+$/.test(key) && (prefix || !/^[A-Z]/.test(key)) ? key : JSON.stringify(key))
  return (await Promise.all(Object.entries(v).map(([key, field]) => itemsOf(nameOf(key), field, known)))).flat()
}

async function itemsOf(name: string, v: unknown, known: Known): Promise<Item[]> {
  if (v === undefined) return []
  const size = Object.keys(fields(v)).length
  if (size && size <= FIELDS_MAX && name.length < LINE_MAX) return itemsOfFields(`${name}.`, fields(v), known)
  const note = (id: unknown, unknown = '') => (known.has(id as string) ? ` (${known.get(id as string)})` : unknown)
  const unpinned = name.endsWith('_service_identity') ? ' (not pinned in this browser)' : ''
  const certificates = await Promise.all((onlyBlocks(v, 'CERTIFICATE') ?? []).map(certificateIn)).catch(() => [])
  if (certificates.length)
    return certificates.map(c => ({
      name,
      value: `certificate of ${JSON.stringify(c.subject)}, until ${c.until}, ID ${c.id}${note(c.id)}, key ${c.key}${note(c.key, unpinned)}`,
    }))
  const [key, more] = onlyBlocks(v, 'PUBLIC KEY') ?? []
  if (key && !more) return [{ name, value: `public key ${hex(await sha256(key))}` }]
  const json = JSON.stringify(v)
  if (json.length <= LINE_MAX && !(typeof v === 'string' && v.includes('\n'))) return [{ name, value: json + note(v) }]
  return [{ name, value: typeof v === 'string' ? v : JSON.stringify(v, null, 2), long: true }]
}

async function certificateIn(der: Bytes) {
  const c = parseCertificate(der)
  const until = c.notAfter.toISOString().slice(0, 10)
  return { subject: c.subject, until, id: await memberID(der), key: await keyFingerprint(c) }
}

// onlyBlocks returns the PEM blocks of a text that has nothing else, and that every parser splits in the same way.
function onlyBlocks(v: unknown, type: string): Bytes[] | undefined {
  if (typeof v !== 'string' || !v.startsWith(`-----BEGIN ${type}-----`)) return undefined
  try {
    const blocks = decodePEM(v).map(b => b.bytes)
    const again = blocks.map(b => encodePEM(type, b)).join('')
    return again.trimEnd() === v.replaceAll('\r\n', '\n').trimEnd() ? blocks : undefined
  } catch {
    return undefined
  }
}

export const digestOf = async (text: string) => hex(await sha256(utf8(text)))

type Fields = Record<string, unknown>
const isObject = (v: unknown): v is Fields => !!v && typeof v === 'object' && !Array.isArray(v)
const fields = (v: unknown): Fields => (isObject(v) ? v : {})
const without = (v: unknown, name: string) => Object.fromEntries(Object.entries(fields(v)).filter(([k]) => k !== name))

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
