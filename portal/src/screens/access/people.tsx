// People and access: who has which role on the managed service.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'wouter'
import * as access from '../../api/access'
import { nameOf } from '../../api/people'
import { queries } from '../../api/live'
import { FormDialog, Select } from '../../ui/form'
import { Button, EmptyState, Facts, Field, Loading, Notice, Panel, ProblemView, Table, Title, plain } from '../../ui/ui'
import { GrantFields, roles, scopeWords } from './grant'
import { Tokens } from './tokens'

// kinds are the kinds of principals, by the word before the colon.
const kinds: Record<string, { name: string; hint: string }> = {
  email: { name: 'E-mail address', hint: 'As your OpenID Connect issuer has verified it' },
  group: { name: 'Group', hint: 'As in the tokens of your OpenID Connect issuer' },
  oidc: { name: 'Account', hint: 'ISSUER#SUBJECT. The portal shows it to a user without a role' },
  cert: { name: 'Client certificate', hint: 'Its common name' },
  key: { name: 'Key', hint: 'Its member ID, from the page Keys' },
}

// knownBy tells apart people with the same name: whoever invites chooses the name.
const knownBy = (principal: string) =>
  principal.startsWith('key:') ? nameOf(principal) : kinds[principal.split(':')[0]!]?.name
const who = (a: access.Assignment) => plain(a.name || nameOf(a.principal))
const refresh = () => queries.invalidateQueries()

export function People() {
  const q = useQuery({ queryKey: ['roles'], queryFn: access.roles, refetchInterval: 15e3 })
  const [adding, setAdding] = useState(false)
  const [removing, setRemoving] = useState<access.Assignment>()
  const all = q.data?.value ?? []
  const owned = q.data?.effective.filter(g => g.role === 'owner') ?? []
  const named = (principal = '') => plain(all.find(a => a.principal === principal)?.name || nameOf(principal))
  return (
    <>
      <Title
        lead="Who may do what on the managed service. Who votes in a network is decided by its members alone."
        actions={
          q.data && (
            <Button
              kind="primary"
              why={owned.length ? undefined : 'Needs the role owner.'}
              onPress={() => setAdding(true)}
            >
              Give a role
            </Button>
          )
        }
      >
        People and access
      </Title>
      {q.isLoading && <Loading what="the roles" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {q.data && (
        <>
          <Panel flush title="Roles">
            <Table
              label="Roles"
              rows={[...all].sort((a, b) => who(a).localeCompare(who(b)))}
              id={a => a.id}
              empty={
                <EmptyState slim>
                  Nobody has a role yet. Give one here, or invite an organisation under Members of a network.
                </EmptyState>
              }
              columns={[
                { kind: 'name', name: 'Who', value: who, cell: a => a.own && <span className="tag">you</span> },
                {
                  kind: 'text',
                  name: 'Known by',
                  cell: a => <span title={plain(a.principal)}>{knownBy(a.principal)}</span>,
                },
                { kind: 'text', name: 'Role', value: a => roles[a.role].name, width: 100 },
                { kind: 'text', name: 'Applies to', value: a => scopeWords(a.scope) },
                {
                  kind: 'text',
                  name: 'Given by',
                  exact: true,
                  value: a => (a.addedBy?.startsWith('invitation ') ? 'Invitation' : named(a.addedBy)),
                  extra: true,
                },
                { kind: 'time', name: 'Since', value: a => a.addedAt, only: 'date', bare: true, extra: true },
                {
                  kind: 'actions',
                  name: 'Actions',
                  cell: a => (
                    <Button kind="quiet" why={a.refusal} onPress={() => setRemoving(a)}>
                      Remove
                    </Button>
                  ),
                },
              ]}
            />
          </Panel>
          <Tokens own={q.data.effective} named={named} />
          <Panel title="What each role allows">
            <Facts rows={Object.values(roles).map(r => [r.name, r.text])} />
          </Panel>
        </>
      )}
      {adding && owned.length > 0 && (
        <GiveRole all={all} owned={owned} usable={q.data!.kinds} onClose={() => setAdding(false)} />
      )}
      {removing && (
        <FormDialog
          title={`Remove a role of ${who(removing)}?`}
          action="Remove role"
          danger
          send={() => access.removeRole(removing.id).then(refresh)}
          onClose={() => setRemoving(undefined)}
        >
          <Facts
            rows={[
              ['Role', roles[removing.role].name],
              ['Applies to', scopeWords(removing.scope)],
            ]}
          />
          <p className="prose">
            Their sessions and access tokens lose this role at once. A member can still vote at the network’s own
            address: only a vote removes a member.
          </p>
        </FormDialog>
      )}
    </>
  )
}

interface GiveRoleProps {
  all: access.Assignment[]
  owned: access.Grant[]
  usable: string[] // the kinds of principals that can sign in at this server
  onClose: () => void
}

function GiveRole({ all, owned, usable, onClose }: GiveRoleProps) {
  const offered = Object.entries(kinds).filter(([value]) => usable.includes(value))
  const [chosen, setChosen] = useState(offered[0]?.[0] ?? 'key') // a kind, or a known principal
  const [typed, setTyped] = useState('')
  const [grant, setGrant] = useState<access.Grant>({ role: 'reader', scope: owned[0]!.scope })
  const kind = kinds[chosen]
  const name = typed.trim().replace(/^(\w+):/, (prefix, word) => (word === chosen ? '' : prefix)) // refusals show the prefix too
  const known = [...new Map(all.map(a => [a.principal, a])).values()].filter(a =>
    usable.includes(a.principal.split(':')[0]!),
  )
  return (
    <FormDialog
      title="Give a role"
      action="Give role"
      incomplete={kind && !name}
      send={() => access.addRole(kind ? `${chosen}:${name}` : chosen, grant).then(refresh)}
      onClose={onClose}
    >
      {!usable.includes('email') && (
        <Notice tone="info">
          <p>
            This server has no single sign-on, so an e-mail address cannot sign in. To let somebody new in, open a{' '}
            <Link href="/networks">network</Link>, and choose <i>Invite organisation</i> under <i>Members</i>. Once they
            have accepted, you can choose them here.
          </p>
        </Notice>
      )}
      <Select
        label="Who"
        value={chosen}
        onChange={setChosen}
        options={[
          ...offered.map(([value, k]) => ({ value, name: `Somebody new, by ${k.name.toLowerCase()}` })),
          ...known.map(a => ({ value: a.principal, name: `${who(a)} (${knownBy(a.principal)})` })),
        ]}
      />
      {kind && <Field label={kind.name} hint={kind.hint} value={typed} onChange={setTyped} />}
      <GrantFields own={owned} value={grant} onChange={setGrant} />
    </FormDialog>
  )
}
