import { useState } from 'react'
import { queries } from '../../api/live'
import * as people from '../../api/people'
import { roleWords } from '../../api/people'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import { useInvitations } from './invitations'
import { Namesakes } from './namesakes'
import {
  Button,
  Check,
  Choices,
  Cli,
  Copyable,
  Dialog,
  Field,
  Name,
  Notice,
  ProblemView,
  dateTime,
  plain,
} from '../../ui/ui'
import { InvitedMargins } from './threshold'

export function InviteDialog({ n, onClose }: { n: api.Network; onClose: () => void }) {
  const [text, setText] = useState('')
  const [purpose, setPurpose] = useState('')
  const [role, setRole] = useState<'member' | 'reader'>('member')
  const [recovery, setRecovery] = useState(true)
  const [days, setDays] = useState('7')
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()
  const [made, setMade] = useState<people.Invitation[]>([])
  const names = [...new Set(text.split('\n').map(line => line.trim()))].filter(Boolean)
  const invited = useInvitations(n).data?.filter(i => i.state === 'Open' || i.state === 'Accepted')
  const missing = names.slice(made.length)
  const create = async () => {
    setBusy(true)
    setError(undefined)
    try {
      for (const name of missing) {
        const i = await people.invite(n, { name, role, recovery, purpose, days: Number(days) })
        setMade(all => [...all, i])
      }
      void queries.invalidateQueries({ queryKey: ['network', n.name.toLowerCase(), 'invitations'] })
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }
  const [first] = made
  if (first && !busy) {
    return (
      <Dialog title={made.length > 1 ? 'Send the links' : 'Send the link'} open onClose={onClose}>
        <p className="prose">
          Send each organisation its link privately. It works once, until {dateTime(first.expiresAt)}. This page shows
          it only now.
        </p>
        {made.map(i => (
          <section key={i.id} className="tight" aria-label={plain(i.name)}>
            <h3>
              <Name>{i.name}</Name>
            </h3>
            <Copyable label="Link" text={i.link!} />
          </section>
        ))}
        {error !== undefined && (
          <>
            <p className="error">Not invited: {plain(missing.join(', '))}.</p>
            <ProblemView error={error} retry={() => void create()} />
          </>
        )}
        <LocalLink link={first.link!} />
        <div className="row end">
          <Button kind="primary" onPress={onClose}>
            Done
          </Button>
        </div>
      </Dialog>
    )
  }
  return (
    <Dialog title="Invite organisations" open onClose={onClose}>
      <form
        className="stack"
        onSubmit={e => {
          e.preventDefault()
          if (names.length && !busy) void create()
        }}
      >
        {n.attached && (
          <Notice tone="info">
            Whoever runs this server can sign with the keys that people use on its pages. Another party should vote on
            its own server, or in a portal on its own machine. A member whose key is in a browser also needs a keeper.
          </Notice>
        )}
        <Field
          label="Organisations"
          rows={2}
          value={text}
          onChange={setText}
          autoFocus
          hint="One name per line, as other members will see it. Each gets its own link"
        />
        {!busy && <Namesakes network={n.name} names={names} invited={invited?.map(i => i.name)} />}
        {role === 'member' && <InvitedMargins n={n} names={names} recovery={recovery} />}
        <Field
          label="What the network does (optional)"
          value={purpose}
          onChange={setPurpose}
          hint="The invitation shows this, the members, and whether the nodes are confidential"
        />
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
          <Cli line={commands.invite(n, names[0] ?? 'ORGANISATION', role)} />
        </details>
        <div className="row end">
          <Button onPress={onClose}>Cancel</Button>
          <Button kind="primary" type="submit" disabled={!names.length || busy}>
            {busy ? 'Creating…' : names.length > 1 ? 'Create links' : 'Create link'}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

export const LocalLink = ({ link }: { link: string }) =>
  /^https?:\/\/(127\.|localhost|\[::1\])/.test(link) && (
    <Notice tone="attention">
      <p>
        This address works only on the machine of the managed service. For others, start the server with{' '}
        <code>--public-url</code>.
      </p>
    </Notice>
  )
