// The proposal that gives a member new keys. internal/member/replacement has the same rules; the file
// testdata/replacements.json tests both.
import type { Member } from './api/portal'
import { fingerprintOf, memberID, parsePEMCertificate } from './crypto/x509'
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
  user: AsUser
}

// AsUser is what a replacement does for the member's key as a user.
export interface AsUser {
  takes?: string // the ID of the user that the new key becomes
  data?: unknown // of that user
  removes: string[] // IDs of users, with takes
  roles: string[] // that the new key gets in a ledger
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

const USER_ACTIONS = ['set_user', 'remove_user', 'set_ledger_user']
const TEXT_ARGUMENTS = ['replaces', 'cert', 'encryption_pub_key', 'recovery_role']

// claimed returns the arguments of set_member if a proposal has the form of a replacement.
export function claimed([set, remove, ...more]: Action[]): Claim | undefined {
  if (set?.name !== 'set_member' || remove?.name !== 'remove_member') return undefined
  if (!more.every(a => USER_ACTIONS.includes(a.name))) return undefined
  const known = Object.entries(fields(set.args)).every(([name, v]) =>
    name === 'member_data' ? isObject(v) && !Array.isArray(v) : TEXT_ARGUMENTS.includes(name) && typeof v === 'string',
  )
  const claim = fields(set.args) as unknown as Claim
  return known && claim.cert && claim.replaces && same(remove.args, { member_id: claim.replaces }) ? claim : undefined
}

// asUser reads the actions that follow the two for the member. It returns undefined if one concerns a third key, as far
// as the actions themselves show that.
export function asUser(
  actions: Action[],
  keys: { oldId: string; newId: string; certificate: string },
): AsUser | undefined {
  const user: AsUser = { removes: [], roles: [] }
  for (const action of actions) {
    const args = fields(action.args)
    const { cert, replaces, roles, user_id } = args
    const form = `${action.name} ${Object.keys(args).sort().join(' ')}`
    const id = String(user_id).replaceAll(':', '').toLowerCase()
    const setsRoles = form === 'set_ledger_user roles user_id' && Array.isArray(roles)
    const setsUser = /^set_user cert replaces( user_data)?$/.test(form) && typeof cert === 'string'
    if (setsUser && !user.takes && typeof replaces === 'string' && replaces && samePEM(cert, keys.certificate))
      Object.assign(user, { takes: replaces, data: args.user_data })
    else if (form === 'remove_user user_id') user.removes.push(String(user_id))
    else if (setsRoles && id === keys.newId) user.roles.push(...roles.map(String))
    else if (!setsRoles || id !== keys.oldId || roles.length) return undefined
  }
  return user
}

// recognise returns the replacement if a proposal changes a member's keys, and nothing else but what its user says.
export async function recognise(actions: Action[], service: Service): Promise<Replacement | undefined> {
  const claim = claimed(actions)
  const keys = claim && (await readKeys(claim.cert, claim.encryption_pub_key).catch(() => undefined))
  // In other texts, a node could find other keys than those of the check code.
  if (!keys || !samePEM(keys.certificate, claim.cert) || !samePEM(keys.encryptionKey, claim.encryption_pub_key))
    return undefined
  const name = nameOf(claim.member_data, claim.cert)
  const newId = await memberID(parsePEMCertificate(keys.certificate).der)
  const user = asUser(actions.slice(2), { oldId: claim.replaces, newId, certificate: keys.certificate })
  if (!user) return undefined
  const found = { oldId: claim.replaces, name: shown(name || claim.replaces, {}), keys, user }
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

export function same(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b
  if (Array.isArray(a) !== Array.isArray(b) || Object.keys(a).length !== Object.keys(b).length) return false
  return Object.keys(a).every(key => Object.hasOwn(b, key) && same(a[key], b[key]))
}
