// A role at a scope: in words, and as the fields of a form.
import { useQuery } from '@tanstack/react-query'
import type { Grant, Role } from '../../api/access'
import * as api from '../../api/portal'
import { Select } from '../../ui/form'
import { Choices, plain } from '../../ui/ui'

export const roles: Record<Role, { name: string; text: string }> = {
  reader: { name: 'Reader', text: 'Reads proposals, the ledger, logs and metrics' },
  member: { name: 'Member', text: 'Reads, and sends proposals and votes that a member’s key has signed' },
  operator: { name: 'Operator', text: 'Reads, creates, scales, backs up, upgrades and recovers' },
  owner: { name: 'Owner', text: 'Does all of this, deletes, invites and gives roles' },
}

export function scopeWords(scope: string): string {
  const [, , subscription, , group, , , , network] = plain(scope).split('/')
  if (network) return `Network ${network}`
  if (group) return `Resource group ${group}`
  return subscription ? `Subscription ${subscription}` : 'Everything'
}

const covers = (g: Grant, scope: string) =>
  g.scope === '/' || `${scope}/`.toLowerCase().startsWith(`${g.scope}/`.toLowerCase())

// GrantFields offers the scopes and roles that somebody with the roles own can pass on.
export function GrantFields({ own, value, onChange }: { own: Grant[]; value: Grant; onChange: (g: Grant) => void }) {
  const networks = useQuery({ queryKey: ['summary'], queryFn: api.summary }).data?.networks ?? []
  const ids = networks.map(n => n.resourceId)
  const scopes = [...new Set([...own.map(g => g.scope), ...ids.map(id => id.split('/', 5).join('/')), ...ids])]
  const has = (role: Role, scope: string) =>
    own.some(g => covers(g, scope) && (role === 'reader' || g.role === role || g.role === 'owner'))
  return (
    <>
      <Select
        label="Applies to"
        value={value.scope}
        onChange={scope => onChange({ scope, role: has(value.role, scope) ? value.role : 'reader' })}
        options={scopes.filter(s => has('reader', s)).map(s => ({ value: s, name: scopeWords(s) }))}
      />
      <Choices
        label="Role"
        value={value.role}
        onChange={role => onChange({ ...value, role })}
        options={(Object.keys(roles) as Role[]).filter(r => has(r, value.scope)).map(r => ({ value: r, ...roles[r] }))}
      />
    </>
  )
}
