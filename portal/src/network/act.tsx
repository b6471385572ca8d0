// Running an intent: the request that is shown is the request that is sent.
import { useState, type ReactNode } from 'react'
import { useLocation } from 'wouter'
import * as api from '../api/portal'
import { queries, useLostAt } from '../api/live'
import type { Intent } from '../intents'
import { Button, Cli, Copyable, Dialog, Field, ProblemView } from '../ui/ui'
import { useRefused } from './rights'

export function How({ intent }: { intent: Intent }) {
  return (
    <details className="how">
      <summary>On the command line, and as an API request</summary>
      <div className="stack">
        <Cli line={intent.cli} />
        <Request intent={intent} />
      </div>
    </details>
  )
}

export const Request = ({ intent }: { intent: Intent }) => (
  <Copyable
    label="API request"
    text={`${intent.method} ${intent.path}${intent.path.includes('?') ? '&' : '?'}api-version=${api.API_VERSION}${intent.body ? `\n${JSON.stringify(intent.body, null, 2)}` : ''}`}
  />
)

// run sends an intent and opens its operation, if it started one.
export async function run(intent: Intent, go: (path: string) => void): Promise<void> {
  const r = await api.arm(intent.method, intent.path, intent.body)
  void queries.invalidateQueries()
  const id = api.operationID(r)
  if (id) go(`/operations/${id}`)
}

// Act is a button that asks before it does something. It stays on its page if stay is set, which then has to show the progress.
export function Act({
  intent,
  children,
  danger,
  why,
  confirm,
  type,
  primary,
  stay,
}: {
  intent: Intent
  children?: ReactNode
  danger?: boolean
  why?: string
  confirm?: ReactNode // the consequences
  type?: string // the text that confirms
  primary?: boolean
  stay?: boolean
}) {
  const [open, setOpen] = useState(false)
  const [typed, setTyped] = useState('')
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()
  const [, go] = useLocation()
  const lost = useLostAt()
  const refused = useRefused()[intent.method === 'DELETE' ? 'delete' : 'operate']
  const act = async () => {
    setBusy(true)
    setError(undefined)
    try {
      await run(intent, stay ? () => {} : go)
      setOpen(false)
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }
  return (
    <>
      <Button
        danger={danger}
        why={refused ?? why}
        kind={primary ? 'primary' : undefined}
        onPress={() => {
          setError(undefined)
          setTyped('')
          setOpen(true)
        }}
      >
        {children ?? intent.title}
      </Button>
      <Dialog title={intent.title} open={open} onClose={() => setOpen(false)}>
        <div className="prose stack">{confirm}</div>
        {type && <Field label={`Type ${type} to confirm`} value={typed} onChange={setTyped} autoFocus />}
        <How intent={intent} />
        {error !== undefined && <ProblemView error={error} />}
        <div className="row end">
          <Button onPress={() => setOpen(false)}>Cancel</Button>
          <Button
            kind="primary"
            danger={danger}
            disabled={busy || (!!type && typed !== type)}
            why={lost && danger ? 'Not now: the data shown may be outdated.' : undefined}
            onPress={() => void act()}
          >
            {busy ? 'Sending…' : intent.title}
          </Button>
        </div>
      </Dialog>
    </>
  )
}
