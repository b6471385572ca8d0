// The user's personal access tokens, or those of everybody for an owner of everything.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as access from '../../api/access'
import { queries } from '../../api/live'
import { expiryOf } from '../../expiry'
import { FormDialog } from '../../ui/form'
import {
  Button,
  Copyable,
  Dialog,
  EmptyState,
  Field,
  Loading,
  Panel,
  ProblemView,
  Table,
  dateTime,
  plain,
} from '../../ui/ui'
import { GrantFields, roles, scopeWords } from './grant'

const expiry = (t: access.Token) => expiryOf(Date.parse(t.expiresAt))
const refresh = () => queries.invalidateQueries({ queryKey: ['tokens'] })

export function Tokens({ own, named }: { own: access.Grant[]; named: (principal: string) => string }) {
  const q = useQuery({ queryKey: ['tokens'], queryFn: access.tokens })
  const [creating, setCreating] = useState(false)
  const [made, setMade] = useState<access.Token>()
  const [renewing, setRenewing] = useState<access.Token>()
  const [revoking, setRevoking] = useState<access.Token>()
  return (
    <Panel
      flush
      title="Access tokens"
      actions={
        <Button disabled={!q.data} onPress={() => setCreating(true)}>
          Create a token
        </Button>
      }
    >
      {q.isLoading && <Loading what="the tokens" />}
      {q.error && (
        <div className="pad">
          <ProblemView error={q.error} retry={() => void q.refetch()} />
        </div>
      )}
      {q.data && (
        <Table
          label="Access tokens"
          rows={q.data}
          id={t => t.id}
          empty={<EmptyState slim>No tokens. With a token, the command line and Azure’s SDKs act for you.</EmptyState>}
          columns={[
            {
              kind: 'name',
              name: 'Name',
              value: t => plain(t.name),
              width: 150,
              cell: t => (
                <>
                  {expiry(t) && <span className="tag">{expiry(t)}</span>}
                  <div className="small muted">{t.id}</div>
                </>
              ),
            },
            { kind: 'text', name: 'Acts for', exact: true, value: t => named(t.owner) },
            { kind: 'text', name: 'Role', value: t => roles[t.role].name, width: 100 },
            { kind: 'text', name: 'Applies to', value: t => scopeWords(t.scope) },
            { kind: 'time', name: 'Expires', value: t => t.expiresAt, only: 'date', bare: true },
            { kind: 'time', name: 'Last used', value: t => t.usedAt, bare: true, extra: true },
            {
              kind: 'actions',
              name: 'Actions',
              width: 170,
              cell: t => (
                <span className="row">
                  <Button kind="quiet" onPress={() => setRenewing(t)}>
                    Renew
                  </Button>
                  <Button kind="quiet" onPress={() => setRevoking(t)}>
                    Revoke
                  </Button>
                </span>
              ),
            },
          ]}
        />
      )}
      {creating && <CreateToken own={own} onMade={setMade} onClose={() => setCreating(false)} />}
      {made && (
        <Dialog title={`The token ${plain(made.name)}`} open onClose={() => setMade(undefined)}>
          <p className="prose">
            Copy it now: the managed service cannot show it again. It works until {dateTime(made.expiresAt)}.
          </p>
          <Copyable label="Token" text={made.token!} />
          <p className="prose muted">
            The command line reads it from <code>SYNOD_TOKEN</code>. Other clients send it as a bearer token.
          </p>
          <div className="row end">
            <Button kind="primary" onPress={() => setMade(undefined)}>
              Done
            </Button>
          </div>
        </Dialog>
      )}
      {renewing && <RenewToken token={renewing} onClose={() => setRenewing(undefined)} />}
      {revoking && (
        <FormDialog
          title={`Revoke the token ${plain(revoking.name)}?`}
          action="Revoke token"
          danger
          send={() => access.revokeToken(revoking.id).then(refresh)}
          onClose={() => setRevoking(undefined)}
        >
          <p className="prose">Clients that use it are refused from now on.</p>
        </FormDialog>
      )}
    </Panel>
  )
}

function RenewToken({ token, onClose }: { token: access.Token; onClose: () => void }) {
  const [days, setDays] = useState('90')
  return (
    <FormDialog
      title={`Renew the token ${plain(token.name)}`}
      action="Renew token"
      send={() => access.renewToken(token.id, Number(days)).then(refresh)}
      onClose={onClose}
    >
      <p className="prose">Its secret stays the same, so clients need no change. Only its owner can renew it.</p>
      <Field label="Days until it expires" kind="number" hint="Up to 366" value={days} onChange={setDays} />
    </FormDialog>
  )
}

function CreateToken({
  own,
  onMade,
  onClose,
}: {
  own: access.Grant[]
  onMade: (t: access.Token) => void
  onClose: () => void
}) {
  const [name, setName] = useState('')
  const [days, setDays] = useState('30')
  const [grant, setGrant] = useState<access.Grant>({ role: 'reader', scope: own[0]!.scope })
  const create = async () => {
    onMade(await access.createToken({ name, days: Number(days), ...grant }))
    void refresh()
  }
  return (
    <FormDialog
      title="Create an access token"
      action="Create token"
      incomplete={!name.trim()}
      send={create}
      onClose={onClose}
    >
      <Field label="Name" hint="What it is for, such as Nightly backup" value={name} onChange={setName} autoFocus />
      <GrantFields own={own} value={grant} onChange={setGrant} />
      <Field
        label="Days until it expires"
        kind="number"
        hint="Up to 366. If you lose a role before that, the token loses it too"
        value={days}
        onChange={setDays}
      />
    </FormDialog>
  )
}
