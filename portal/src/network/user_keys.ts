// What the portal asks a service before it proposes to pass on a user's ID or roles.
import { GOV, dataOfUser, type Member, type User } from '../api/portal'
import * as db from '../crypto/db'
import { askToUnlock, isLocked } from '../crypto/unlocked'
import { memberID, parsePEMCertificate } from '../crypto/x509'
import type { Action } from '../intents'
import { direct, readJSON, type Reader } from '../trust/node'
import { keepsIds, passId, removeUser, setRoles, spelled, usersWithKeyOf, type NodeRow } from '../user_keys'

export const readUsers = async (read: Reader): Promise<User[]> =>
  (await readJSON<{ value: User[] }>(read, `/gov/service/users?api-version=${GOV}`)).value

// checkNodesKeepIds throws during an upgrade. An older node would give a new certificate another ID.
export async function checkNodesKeepIds(read: Reader): Promise<void> {
  const { ccf_version } = await readJSON<{ ccf_version: string }>(read, '/node/version')
  const { nodes } = await readJSON<{ nodes: NodeRow[] }>(read, '/node/network/nodes')
  if (!keepsIds(ccf_version, nodes))
    throw new Error('A user keeps its ID only if all nodes run Synod 0.7.0 or later. Upgrade the network first.')
}

// readerAsMember reads with a member's certificate, because a node shows a ledger's users only to members.
export const readerAsMember =
  (network: string, members: Member[]): Reader =>
  async path => {
    const pin = await db.pin(network)
    const own = (await db.keys()).filter(k => members.some(m => m.memberId === k.memberId))
    const key = own.find(k => !isLocked(k)) ?? own[0]
    if (!pin || !key) throw new Error('This browser has no key of a member.')
    await askToUnlock(key)
    return direct(network, pin.key, undefined, key)(path)
  }

export interface Place {
  actions: Action[]
  lacking: string[] // what the new key does not get
}

// placeAsUser returns the actions that give a member's new key the old key's place as a user. It does not throw,
// because nothing may delay the end of a stolen key. Nodes end the access of a removed member's key by themselves.
// readLedger is only for a ledger: see readerAsMember.
export async function placeAsUser(read: Reader, old: Member, certificate: string, readLedger?: Reader): Promise<Place> {
  const place: Place = { actions: [], lacking: [] }
  const note = (e: Error) => place.lacking.push(e.message)
  await passUserOn(read, old, certificate, place.actions).catch(note)
  if (readLedger) await passRolesOn(readLedger, old, certificate, place.actions).catch(note)
  return place
}

async function passUserOn(read: Reader, old: Member, certificate: string, actions: Action[]): Promise<void> {
  const all = await readUsers(read)
  const [first, ...others] = await usersWithKeyOf(all, old.certificate)
  if (!first) return
  const isUser = (await usersWithKeyOf(all, certificate)).length > 0 // it then keeps the ID that it was given
  const refusal = isUser ? undefined : await checkNodesKeepIds(read).catch((e: Error) => e)
  const own = isUser || refusal ? [removeUser(first.userId)] : passId(first.userId, certificate, dataOfUser(first))
  actions.push(...own, ...others.map(u => removeUser(u.userId)))
  if (refusal) throw new Error(`${refusal.message} Then add the new key as a user with the ID ${first.userId}.`)
}

async function passRolesOn(read: Reader, old: Member, certificate: string, actions: Action[]): Promise<void> {
  type Listed = { holders?: { ledger?: Record<string, { roles: string[] }> } }
  const listed = await readJSON<Listed>(read, '/node/founding?rows=access').catch((): Listed => ({}))
  const rolesOf = (id: string) => listed.holders?.ledger?.[spelled(id)]?.roles ?? []
  const newId = await memberID(parsePEMCertificate(certificate).der)
  const hasRoles = rolesOf(newId).length > 0
  const roles = rolesOf(old.memberId)
  if (!hasRoles && roles.length) actions.push(setRoles(newId, roles))
  actions.push(setRoles(old.memberId, []))
  if (!hasRoles && !roles.length) throw new Error('It gets no role in the ledger. Propose one afterwards.')
}
