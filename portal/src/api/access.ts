// Who may do what: roles, and personal access tokens.
import { arm } from './portal'

export type Role = 'reader' | 'member' | 'operator' | 'owner'

// Grant is a role at a scope: / or a resource ID.
export interface Grant {
  role: Role
  scope: string
}

export interface Assignment extends Grant {
  id: string
  principal: string
  name?: string // of an invited organisation
  addedAt: string
  addedBy?: string
  own?: boolean
  refusal?: string // why the user cannot remove it
}

export interface Token extends Grant {
  id: string
  name: string
  owner: string
  expiresAt: string
  usedAt?: string
  token?: string // only when it was just created
}

const ROLES = '/providers/Microsoft.ConfidentialLedger/roleAssignments'
const TOKENS = '/providers/Microsoft.ConfidentialLedger/accessTokens'

// roles returns the assignments that the user may see, and the user's own roles.
export const roles = async () => (await arm<{ value: Assignment[]; effective: Grant[] }>('GET', ROLES)).body
export const addRole = (principal: string, g: Grant) => arm('POST', ROLES, { principal, ...g })
export const removeRole = (id: string) => arm('DELETE', `${ROLES}/${id}`)

export const tokens = async () => (await arm<{ value: Token[] }>('GET', TOKENS)).body.value
export const createToken = async (t: Grant & { name: string; days: number }) =>
  (await arm<Token>('POST', TOKENS, t)).body
export const revokeToken = (id: string) => arm('DELETE', `${TOKENS}/${id}`)
