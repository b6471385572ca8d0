// The actions that pass a user's ID to another certificate, and that end a user's key.
// internal/cli/govcmd/user_key.go makes the same ones.
import { dataOfUser, type User } from './api/portal'
import { fingerprintOf } from './crypto/x509'
import type { Action } from './intents'

export const removeUser = (id: string): Action => ({ name: 'remove_user', args: { user_id: id } })

export const passId = (id: string, certificate: string, data: Record<string, unknown>): Action[] => [
  {
    name: 'set_user',
    args: { cert: certificate, replaces: id, ...(Object.keys(data).length ? { user_data: data } : {}) },
  },
  removeUser(id),
]

// setRoles names only the fingerprint, because proposals are public and a certificate can name a person.
export const setRoles = (id: string, roles: string[]): Action => ({
  name: 'set_ledger_user',
  args: { user_id: spelled(id), roles },
})

// spelled returns a fingerprint as a ledger writes it.
export const spelled = (id: string): string => id.toUpperCase().replace(/(..)(?!$)/g, '$1:')

// usersWithKeyOf returns the users that have a certificate's key. The user with this very certificate is the first.
export async function usersWithKeyOf(users: User[], certificate: string): Promise<User[]> {
  const keyOf = (pem: string) =>
    Promise.resolve(pem)
      .then(fingerprintOf)
      .catch(() => undefined)
  const key = await keyOf(certificate)
  const keys = await Promise.all(users.map(u => keyOf(u.certificate)))
  const rank = (u: User) => (u.certificate.includes(certificate.trim()) ? 0 : 1)
  return users
    .filter((_, i) => key !== undefined && keys[i] === key)
    .sort((a, b) => rank(a) - rank(b) || (a.userId < b.userId ? -1 : 1))
}

// newKeyOf returns the actions that give the user with an ID a certificate, and end all others of its present key.
export async function newKeyOf(users: User[], id: string, certificate: string): Promise<Action[]> {
  const user = users.find(u => u.userId === id)
  if (!user) throw new Error('A node does not list this user. It may have been removed.')
  const [holder] = await usersWithKeyOf(users, certificate)
  if (holder) throw new Error(`The user ${holder.userId.slice(0, 8)} already has this key. Choose a new key.`)
  const others = (await usersWithKeyOf(users, user.certificate)).filter(u => u !== user)
  return [...passId(id, certificate, dataOfUser(user)), ...others.map(u => removeUser(u.userId))]
}

export interface NodeRow {
  status: string
  node_data?: { release?: string } | null
}

// keepsIds reports whether all nodes can pass an ID on. One of them has told its version. So all must have one release.
export function keepsIds(version: string, nodes: NodeRow[]): boolean {
  const [, major, minor] = /^synod-(\d+)\.(\d+)\./.exec(version) ?? []
  const releases = new Set(nodes.filter(n => n.status === 'Trusted').map(n => n.node_data?.release))
  return (Number(major) > 0 || Number(minor) >= 7) && releases.size === 1
}
