// A member's own subscriptions to the votes and alerts of one network.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import type * as schema from '../../../generated/schema'
import { request } from '../../api/http'
import { prove } from '../../api/people'
import * as api from '../../api/portal'
import { base64, utf8 } from '../../crypto/bytes'
import type { Held } from '../../crypto/keys'
import { useMembers } from '../../network/members'
import { Button, Check, Copyable, Dialog, Field, Loading, Notice, ProblemView, Status, plain } from '../../ui/ui'

type Subscription = schema.NotifySubscriptionView

// NotifyMe is shown to who has signed in with a member's key, or has one in this browser.
export function NotifyMe({ n }: { n: api.Network }) {
  const [open, setOpen] = useState(false)
  const { held, members, error } = useMembers(n.name)
  const who = useQuery({ queryKey: ['session'], queryFn: api.session, enabled: false }).data?.who
  // A network that is down lists no members, but they must be able to stop its alerts.
  const signedInAsMember = error ? !!who?.startsWith('key:') : members.some(m => who === `key:${m.memberId}`)
  if (n.personal || (!signedInAsMember && !held.length)) return null
  return (
    <>
      <Button onPress={() => setOpen(true)}>Notify me</Button>
      <Dialog title="Your notifications" open={open} onClose={() => setOpen(false)}>
        <Subscriptions
          network={n.name}
          proving={signedInAsMember ? undefined : held[0]}
          onClose={() => setOpen(false)}
        />
      </Dialog>
    </>
  )
}

// proving is the key that signs for each request, if the session is not that of a member.
function Subscriptions({ network, proving, onClose }: { network: string; proving?: Held; onClose: () => void }) {
  const [list, setList] = useState<schema.SubscriptionList>()
  const [address, setAddress] = useState('')
  const [alerts, setAlerts] = useState(false)
  const [made, setMade] = useState<Subscription>()
  const [done, setDone] = useState('')
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()

  async function call<T>(method: string, path = '', body?: unknown): Promise<T> {
    const headers: Record<string, string> = {}
    if (proving) headers.Authorization = `Bearer member.${base64(utf8(JSON.stringify(await prove(proving))))}`
    const at = `/portal/v1/networks/${encodeURIComponent(network)}/subscriptions`
    return (await request<T>(method, at + path, body, headers)).body
  }

  // run makes a change, and reads the list. No query does that by itself, because a locked key would ask each time.
  async function run(change?: () => Promise<unknown>, success = '') {
    setBusy(true)
    setDone('')
    setError(undefined)
    try {
      await change?.()
      setList(await call<schema.SubscriptionList>('GET'))
      setDone(success)
    } catch (e) {
      setError(e)
    }
    setBusy(false)
  }
  useEffect(() => void run(), [])

  async function subscribe() {
    const receiver = address.includes('://') ? { url: address.trim() } : { email: address.trim() }
    setMade(await call<Subscription>('POST', '', { ...receiver, kinds: alerts ? ['vote', 'alert'] : ['vote'] }))
    setAddress('')
  }

  return (
    <>
      <p className="prose">
        Get a message when a proposal opens or ends, and when a recovery needs you. Other members do not see your
        subscriptions. They end when {proving ? `the key of ${plain(proving.label)}` : 'your key'} is removed or
        replaced.
      </p>
      {!list && busy && <Loading what="your subscriptions" />}
      {list?.subscriptions.map(s => (
        <Receiver
          key={s.id}
          s={s.id === made?.id ? { ...s, secret: made.secret } : s}
          busy={busy}
          send={(method, path, success, body) =>
            void run(() => call(method, `/${encodeURIComponent(s.id)}${path}`, body), success)
          }
        />
      ))}
      {done && <Notice tone="healthy">{done}</Notice>}
      {error !== undefined && <ProblemView error={error} retry={list ? undefined : () => void run()} />}
      <form
        className="stack"
        onSubmit={e => {
          e.preventDefault()
          void run(subscribe)
        }}
      >
        <Field
          label="E-mail address or webhook URL"
          value={address}
          onChange={setAddress}
          hint={
            list?.email === false
              ? 'This managed service has no mail server, so use a webhook'
              : 'Webhooks of Slack and Teams work too'
          }
        />
        <Check value={alerts} onChange={setAlerts}>
          Also send the alerts of this network
        </Check>
        <div className="row end">
          <Button onPress={onClose}>Done</Button>
          <Button kind="primary" type="submit" disabled={busy || !address.trim()}>
            Subscribe
          </Button>
        </div>
      </form>
    </>
  )
}

interface ReceiverProps {
  s: Subscription
  busy: boolean
  send: (method: string, path: string, success: string, body?: unknown) => void
}

function Receiver({ s, busy, send }: ReceiverProps) {
  const [code, setCode] = useState('')
  const gets = s.kinds.map(kind => `${plain(kind)}s`).join(' and ')
  return (
    <section className="tight" aria-label={plain(s.receiver)}>
      <h3>{plain(s.receiver)}</h3>
      {s.confirmed ? (
        <Status tone={s.error ? 'failed' : 'healthy'}>
          {s.error ? 'The last message failed' : `Subscribed to ${gets}`}
        </Status>
      ) : (
        <Field label="Confirmation code" value={code} onChange={setCode} hint="It was sent to this address" />
      )}
      {s.error && <p className="error">{plain(s.error)}</p>}
      {s.secret && (
        <>
          <p className="small muted">This secret verifies the webhook’s signatures. It is shown only now.</p>
          <Copyable label="Secret" text={s.secret} />
        </>
      )}
      <div className="row">
        {s.confirmed ? (
          <Button disabled={busy} onPress={() => send('POST', '/test', 'The test was delivered.')}>
            Send a test
          </Button>
        ) : (
          <Button
            disabled={busy || !code}
            onPress={() => send('POST', '/confirm', 'The address is confirmed.', { code })}
          >
            Confirm
          </Button>
        )}
        <Button kind="quiet" disabled={busy} onPress={() => send('DELETE', '', 'The subscription has ended.')}>
          Remove
        </Button>
      </div>
    </section>
  )
}
