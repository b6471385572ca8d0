import { useState } from 'react'
import { queries } from '../../api/live'
import * as people from '../../api/people'
import { roleWords } from '../../api/people'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import { Button, Check, Choices, Cli, Copyable, Dialog, Field, Notice, ProblemView, dateTime, plain } from '../../ui/ui'

export function InviteDialog({ n, onClose }: { n: api.Network; onClose: () => void }) {
  const [name, setName] = useState('')
  const [role, setRole] = useState<'member' | 'reader'>('member')
  const [recovery, setRecovery] = useState(true)
  const [days, setDays] = useState('7')
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()
  const [made, setMade] = useState<people.Invitation>()
  const create = async () => {
    setBusy(true)
    setError(undefined)
    try {
      setMade(await people.invite(n, { name, role, recovery, days: Number(days) }))
      void queries.invalidateQueries({ queryKey: ['network', n.name.toLowerCase(), 'invitations'] })
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }
  if (made) {
    const local = /^https?:\/\/(127\.|localhost|\[::1\])/.test(made.link!)
    return (
      <Dialog title={`The link for ${plain(made.name)}`} open onClose={onClose}>
        <p className="prose">
          Send it to {plain(made.name)} on a private way. It works once, until {dateTime(made.expiresAt)}. This page
          shows it only now.
        </p>
        <Copyable label="Link" text={made.link!} />
        {local && (
          <Notice tone="attention">
            <p>
              This address works only on the machine of the managed service. For others, set <code>publicUrl</code> in
              its configuration.
            </p>
          </Notice>
        )}
        <div className="row end">
          <Button kind="primary" onPress={onClose}>
            Done
          </Button>
        </div>
      </Dialog>
    )
  }
  return (
    <Dialog title="Invite an organisation" open onClose={onClose}>
      <form
        className="stack"
        onSubmit={e => {
          e.preventDefault()
          if (name.trim()) void create()
        }}
      >
        <Field label="Organisation" value={name} onChange={setName} autoFocus hint="The name that other members see" />
        <Choices
          label="Role"
          value={role}
          onChange={setRole}
          options={[
            { value: 'member', name: 'Member', text: roleWords.member },
            { value: 'reader', name: 'Reader', text: roleWords.reader },
          ]}
        />
        {role === 'member' && (
          <Check value={recovery} onChange={setRecovery}>
            Holds a recovery share
          </Check>
        )}
        <Field label="Days until the link expires" kind="number" value={days} onChange={setDays} hint="Up to 30" />
        {error !== undefined && <ProblemView error={error} />}
        <details className="how">
          <summary>On the command line</summary>
          <Cli line={commands.invite(n, name.trim() || 'ORGANISATION', role)} />
        </details>
        <div className="row end">
          <Button onPress={onClose}>Cancel</Button>
          <Button kind="primary" type="submit" disabled={!name.trim() || busy}>
            {busy ? 'Creating…' : 'Create link'}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}
