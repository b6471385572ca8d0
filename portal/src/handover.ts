// The proposals with which members take the recovery shares from the operator, as in internal/consortium/todo/shares.go.
import type { Action } from './intents'
import { isOperator } from './operator'

export interface Listed {
  memberId: string
  status: string
  certificate: string
  memberData?: unknown
  publicEncryptionKey?: string
  recoveryRole?: string
}

const isHolder = (m: Listed): boolean => m.status === 'Active' && !!m.publicEncryptionKey

export function handoverOf(members: Listed[]): { operators: Listed[]; keyless: Listed[]; ready: boolean } {
  const people = members.filter(m => !isOperator(m) && (m.status === 'Active' || m.publicEncryptionKey))
  return {
    operators: members.filter(m => isOperator(m) && m.publicEncryptionKey),
    keyless: people.filter(m => !m.publicEncryptionKey),
    ready: people.filter(isHolder).length * 2 > people.length, // else a minority would get what the operator loses
  }
}

const setAgain = (m: Listed, more: object = {}): Action => ({
  name: 'set_member',
  args: { cert: m.certificate, member_data: m.memberData ?? undefined, ...more },
})

// giveShare returns the actions that give a member the encryption key that this browser holds.
export function giveShare(members: Listed[], key: { memberId: string; encryptionKey?: string }): Action[] {
  const member = handoverOf(members).keyless.find(m => m.memberId === key.memberId)
  if (!member || !key.encryptionKey) throw new Error('A node does not list you as an active member without a share.')
  return [setAgain(member, { encryption_pub_key: key.encryptionKey })]
}

// takeShare returns the actions after which only members get shares, of a new ledger secret.
export function takeShare(members: Listed[]): Action[] {
  const { operators, ready } = handoverOf(members)
  if (!operators.length) throw new Error('A node says that the operator holds no share.')
  if (!ready) throw new Error('A node says that too few members hold a share.')
  const participants = members.filter(m => !isOperator(m) && isHolder(m) && m.recoveryRole === 'Participant')
  return [
    // This comes first, because the present threshold may count on the operator.
    { name: 'set_recovery_threshold', args: { recovery_threshold: Math.floor(participants.length / 2) + 1 } },
    ...operators.map(m => setAgain(m)),
    { name: 'trigger_ledger_rekey' },
  ]
}
