// The proposal that gives a member new keys. internal/member/replacement has the same rules; the file
// testdata/replacements.json tests both.
import type { Member } from './api/portal'
import { fingerprintOf } from './crypto/x509'
import { fields, own } from './descriptions'
import type { Action } from './intents'
import { readKeys, type MemberKeys } from './review'
import { nameOf, shown } from './titles'

export interface Service {
  members: Member[]
  enforced: boolean // the constitution knows the argument "replaces"
}

export interface Replacement {
  oldId: string
  name: string // safe to show
  keys: MemberKeys
}

export const replacesKeys = (constitution: string) =>
  constitution.includes('const old = given(args.replaces) ? replacedMember(args) : undefined;')

export const replacementTitle = (r: { name: string }) => `Replace the key of ${r.name}`

// Nodes report NonParticipant for a member without an encryption key, for which set_member takes no role.
const roleOf = (m: Member) => (m.publicEncryptionKey && m.recoveryRole) || 'Participant'

export function replaceKeys(old: Member, keys: MemberKeys): Action[] {
  // Without a name in its data, a member has that of its certificate.
  const name = nameOf(old.memberData, old.certificate)
  const losesName = name && name !== nameOf(old.memberData, keys.certificate)
  const data = losesName ? { name, ...fields(old.memberData) } : old.memberData
  const args: Record<string, unknown> = { cert: keys.certificate, replaces: old.memberId }
  if (keys.encryptionKey) args.encryption_pub_key = keys.encryptionKey
  if (data !== undefined && data !== null) args.member_data = data
  if (roleOf(old) !== 'Participant') args.recovery_role = roleOf(old)
  return [
    { name: 'set_member', args },
    { name: 'remove_member', args: { member_id: old.memberId } },
  ]
}

interface Claim {
  replaces: string
  cert: string
  encryption_pub_key?: string
  recovery_role?: string
  member_data?: Record<string, unknown>
}

const TEXT_ARGUMENTS = ['replaces', 'cert', 'encryption_pub_key', 'recovery_role']

// claimed returns the arguments of set_member if a proposal has the form of a replacement.
export function claimed([set, remove, more]: Action[]): Claim | undefined {
  if (set?.name !== 'set_member' || remove?.name !== 'remove_member' || more) return undefined
  const known = Object.entries(fields(set.args)).every(([name, v]) =>
    name === 'member_data' ? isObject(v) && !Array.isArray(v) : TEXT_ARGUMENTS.includes(name) && typeof v === 'string',
  )
  const claim = fields(set.args) as unknown as Claim
  return known && claim.cert && claim.replaces && same(remove.args, { member_id: claim.replaces }) ? claim : undefined
}

// recognise returns the replacement if a proposal changes a member's keys and nothing else.
export async function recognise(actions: Action[], service: Service): Promise<Replacement | undefined> {
  const claim = claimed(actions)
  const keys = claim && (await readKeys(claim.cert, claim.encryption_pub_key).catch(() => undefined))
  // In other texts, a node could find other keys than those of the check code.
  if (!keys || !samePEM(keys.certificate, claim.cert) || !samePEM(keys.encryptionKey, claim.encryption_pub_key))
    return undefined
  const name = nameOf(claim.member_data, claim.cert)
  const found = { oldId: claim.replaces, name: shown(name || claim.replaces, {}), keys }
  const old = service.members.find(m => m.memberId === claim.replaces)
  if (!old) return service.enforced ? found : undefined // the constitution has compared it
  const before = old.memberData ?? {}
  const after = { ...claim.member_data }
  if (own(before, 'name') === undefined && after.name === name) delete after.name
  const keeps =
    same(before, after) &&
    name === nameOf(old.memberData, old.certificate) &&
    (claim.recovery_role ?? 'Participant') === roleOf(old)
  return keeps && !(await faultOfKeys(old, keys, service)) ? found : undefined
}

// faultOfKeys says why keys cannot replace those of a member, or returns ''.
export async function faultOfKeys(old: Member, keys: MemberKeys, { members }: Service): Promise<string> {
  const present = await Promise.all(members.map(m => fingerprintOf(m.certificate).catch(() => '')))
  if (present.includes(await fingerprintOf(keys.certificate))) return 'The certificate has a member’s present key.'
  if (keys.encryptionKey && members.some(m => samePEM(m.publicEncryptionKey, keys.encryptionKey)))
    return 'The encryption key is a member’s present one.'
  if (old.publicEncryptionKey && !keys.encryptionKey)
    return 'There is no new encryption key, so the member would lose its recovery share.'
  if (!old.publicEncryptionKey && keys.encryptionKey) return 'The member would gain a recovery share.'
  return ''
}

const tidy = (pem?: string) => (pem ?? '').replaceAll('\r\n', '\n').trim()
const samePEM = (a?: string, b?: string) => tidy(a) === tidy(b)
const isObject = (v: unknown): v is Record<string, unknown> => !!v && typeof v === 'object'

function same(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b
  if (Array.isArray(a) !== Array.isArray(b) || Object.keys(a).length !== Object.keys(b).length) return false
  return Object.keys(a).every(key => Object.hasOwn(b, key) && same(a[key], b[key]))
}
