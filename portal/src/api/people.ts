// Who uses the managed service: sessions and invitations.
import type * as schema from '../../generated/schema'
import { base64, hex, sha256, utf8 } from '../crypto/bytes'
import type { Held } from '../crypto/keys'
import { askToUnlock, privateKeys } from '../crypto/unlocked'
import { get, keepSessionKey, request } from './http'
import { arm, armPath, type Network, type Session } from './portal'

const v1 = '/portal/v1'

export type Invited = schema.InvitationView
export type Invitation = schema.Invitation

// invited shows the invitation of a link. The secret is sent in the body, which nobody logs.
export const invited = async (secret: string) => (await request<Invited>('POST', `${v1}/invitation`, { secret })).body

export const invitations = async (n: Network) =>
  (await arm<schema.InvitationList>('GET', `${armPath(n)}/invitations`)).body.value
export const invite = async (n: Network, i: schema.InvitationRequest) =>
  (await arm<Invitation>('POST', `${armPath(n)}/invitations`, i)).body
export const withdraw = (n: Network, id: string) => arm('DELETE', `${armPath(n)}/invitations/${encodeURIComponent(id)}`)

const hashes: Record<string, string> = { 'P-256': 'SHA-256', 'P-384': 'SHA-384', 'P-521': 'SHA-512' }

export async function prove(key: Held): Promise<schema.KeyProof> {
  await askToUnlock(key) // first, because a challenge expires
  const { challenge } = await get<schema.NewChallenge>(`${v1}/challenge`)
  const encryptionKey = key.encryptionKey ?? ''
  const digest = hex(await sha256(utf8(encryptionKey)))
  const text = ['Sign in to the managed service', location.origin, challenge, digest].join('\n')
  const { signer } = privateKeys(key)
  const hash = hashes[(signer.algorithm as EcKeyAlgorithm).namedCurve]!
  const signature = new Uint8Array(await crypto.subtle.sign({ name: 'ECDSA', hash }, signer, utf8(text)))
  return {
    certificate: key.certificate,
    encryptionKey,
    origin: location.origin,
    challenge,
    signature: base64(signature),
  }
}

// signInWithKey signs in with a member's key of this browser. With the secret of an invitation, the
// key accepts it first: under name, or else under the invited name.
export async function signInWithKey(key: Held, invitation?: string, name?: string): Promise<void> {
  await open({ invitation, name, member: await prove(key) })
}

// inviteOwnKey lets a founder's key sign in. As an invitation, its role is that of every member, and
// ends in the same ways.
export async function inviteOwnKey(n: Network, key: Held): Promise<void> {
  const { link } = await invite(n, { name: key.label, role: 'member', recovery: !!key.encryptionKey, days: 1 })
  await request('POST', `${v1}/invitation/accept`, { invitation: link!.split('#')[1], member: await prove(key) })
}

// acceptPublicKeys accepts an invitation for keys that are elsewhere. It gives no session.
export const acceptPublicKeys = (invitation: string, keys: { certificate: string; encryptionKey?: string }) =>
  request('POST', `${v1}/invitation/keys`, {
    invitation,
    certificate: keys.certificate,
    encryptionKey: keys.encryptionKey,
  })

export type BrowserSession = schema.ListedSession
export const sessions = async () => (await get<schema.SessionList>(`${v1}/sessions`)).sessions
export const endSession = (id: string) => request('DELETE', `${v1}/sessions/${encodeURIComponent(id)}`)

// nameOf writes a principal, such as email:ann@example.com, for people.
export function nameOf(principal: string): string {
  const [, owner, token] = /^(.+)( \(access token \w+\))$/.exec(principal) ?? []
  if (owner) return nameOf(owner) + token
  if (principal === 'token') return 'Admin token'
  const [, kind, rest] = /^(\w+):(.*)$/.exec(principal) ?? []
  if (kind === 'key') return `Key ${rest!.slice(0, 8)}`
  if (kind === 'oidc') return rest!.split('#').pop()!
  return rest ?? principal
}

export type Ways = schema.Ways
export const ways = () => get<Ways>(`${v1}/ways`)

const ATTEMPT = 'attempt' // in this tab only: a link with somebody else's code finds none
const OPENED = 'opened' // the link waits in this tab too, so neither the server nor the issuer learns or chooses it

// RETURN_PAGE is the page to which the issuer sends browsers back.
export const RETURN_PAGE = '/portal/sign-in'

// issuerIsHere reports whether the issuer would return to this origin, where the attempt waits.
export const issuerIsHere = (w?: Ways) => !!w?.issuer && new URL(w.portal!).origin === location.origin

// leaveForIssuer goes to the issuer's page. With another, the issuer asks for an account even if it remembers one.
export async function leaveForIssuer(another = false): Promise<void> {
  const { body } = await request<schema.NewAttempt>('POST', `${v1}/attempts${another ? '?account=another' : ''}`)
  sessionStorage.setItem(ATTEMPT, body.attempt)
  sessionStorage.setItem(OPENED, location.href)
  location.assign(body.address)
}

// takeOpenedLink returns the address at which this tab left for the issuer. It is always a page of this portal.
export function takeOpenedLink(): string {
  const opened = sessionStorage.getItem(OPENED) ?? ''
  sessionStorage.removeItem(OPENED)
  const home = `${location.origin}/portal/`
  return opened.startsWith(home) ? opened : home
}

async function open(how: schema.Credentials): Promise<void> {
  const key = hex(crypto.getRandomValues(new Uint8Array(32)))
  await request<Session>('POST', `${v1}/session`, { ...how, key })
  keepSessionKey(key)
}

export async function returnFromIssuer(code: string, state: string): Promise<void> {
  const attempt = sessionStorage.getItem(ATTEMPT) ?? ''
  sessionStorage.removeItem(ATTEMPT)
  await open({ returned: { code, state, attempt } })
}

export const signInWithCertificate = () => open({ certificate: true })

// Accepted is what this browser has accepted for a network. acceptedAt names its draft.
export interface Accepted {
  memberId: string
  name: string
  recovery: boolean
  replaces?: string // the ID of the member whose key it shall replace
}
export const acceptedAt = (network: string) => `invitation ${network.toLowerCase()}`

export const roleWords = {
  member: 'Vote on what the network does, and read everything that is public in it',
  reader: 'Read everything that is public in the network, such as proposals, votes and logs',
}
