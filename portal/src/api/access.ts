// Who may do what: roles, and personal access tokens.
import type * as schema from '../../generated/schema'
import { arm } from './portal'

export type Role = Grant['role']

// Grant is a role at a scope: / or a resource ID.
export type Grant = Pick<schema.RoleAssignment, 'role' | 'scope'>

export type Assignment = schema.Assignment
export type Token = schema.Token

const ROLES = '/providers/Microsoft.ConfidentialLedger/roleAssignments'
const TOKENS = '/providers/Microsoft.ConfidentialLedger/accessTokens'

// roles returns the assignments that the user may see, and the user's own roles.
export const roles = async () => (await arm<schema.Assignments>('GET', ROLES)).body
export const addRole = (principal: string, g: Grant) => arm('POST', ROLES, { principal, ...g })
export const removeRole = (id: string) => arm('DELETE', `${ROLES}/${id}`)

export const tokens = async () => (await arm<schema.TokenList>('GET', TOKENS)).body.value
export const createToken = async (t: schema.TokenRequest) => (await arm<Token>('POST', TOKENS, t)).body
export const renewToken = (id: string, days: number) => arm('POST', `${TOKENS}/${id}/renew`, { days })
export const revokeToken = (id: string) => arm('DELETE', `${TOKENS}/${id}`)
