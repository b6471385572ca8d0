// What a screen shows when it has no data: it waits, there is none, one may not see it, it failed.
import type { UseQueryResult } from '@tanstack/react-query'
import { useEffect, useState, type ReactNode } from 'react'
import { Problem } from '../api/http'
import { queries } from '../api/live'
import type { Session } from '../api/portal'
import { lastResponse } from '../api/reads'
import type { Command } from '../commands'
import { Button, Cli, Copyable } from './controls'
import { plain } from './format'
import { Icon, type IconName } from './icons'
import { useIsRepeat } from './once'
import { DateTime, Glyph, type Tone } from './values'

// Notice is one sentence that matters more than the page, with at most one action.
export function Notice({ tone, children, actions }: { tone: Tone | 'info'; children: ReactNode; actions?: ReactNode }) {
  return (
    <div className={`notice s-${tone}`} role={tone === 'failed' ? 'alert' : 'status'}>
      {tone === 'info' ? <Icon name="info" /> : <Glyph tone={tone} />}
      <div className="tight">{children}</div>
      {actions && <div className="row">{actions}</div>}
    </div>
  )
}

// Forbidden shows the API's own refusal, which says whom to ask. The identifiers are folded: only the owner needs them.
export function Forbidden({ error }: { error: Problem }) {
  const who = queries.getQueryData<Session>(['session'])?.who
  const lines = [error.message, who && `Account: ${who}`, error.requestId && `Request: ${error.requestId}`]
  return (
    <div className="panel" role="alert">
      <div className="blank">
        <Icon name="forbidden" />
        <h2>Not allowed</h2>
        <p>{plain(error.message)}</p>
      </div>
      {who && (
        <details className="how">
          <summary>Details to send to an owner</summary>
          <Copyable label="The details" text={plain(lines.filter(Boolean).join('\n'))} />
        </details>
      )}
    </div>
  )
}

// OldData marks the data beside it as that of an earlier read. Nothing beside it stays green.
export function OldData({ at, why, retry }: { at: number; why: ReactNode; retry?: () => void }) {
  return (
    <div className="old" role="status">
      <Icon name="activity" />
      <p>
        <b>
          Old data from{' '}
          <span aria-live="off">
            <DateTime at={at} only="time" />
          </span>
          .
        </b>{' '}
        {why}
      </p>
      {retry && (
        <Button kind="quiet" onPress={retry}>
          Try again
        </Button>
      )}
    </div>
  )
}

// ReadState says why a query's data is old or missing. off is the reason while the query is disabled.
export function ReadState({ q, off }: { q: UseQueryResult; off?: string | false }) {
  if (off) return q.data === undefined ? null : <OldData at={q.dataUpdatedAt} why={off} />
  return q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />
}

// ProblemView shows a failure. That of a query which still has data becomes OldData.
export function ProblemView({ error, retry }: { error: unknown; retry?: () => void }) {
  const p =
    error instanceof Problem ? error : new Problem(0, 'Failed', error instanceof Error ? error.message : String(error))
  const isRepeat = useIsRepeat(p.message) // also of old data, which has its warning
  if (p.status === 403) return <Forbidden error={p} />
  const since = lastResponse(error)
  if (since !== undefined)
    return (
      <OldData
        at={since}
        why={<span title={p.requestId && `Request ${p.requestId}`}>{p.message}</span>}
        retry={retry}
      />
    )
  return (
    <Notice tone={isRepeat ? 'unknown' : 'failed'} actions={retry && <Button onPress={retry}>Try again</Button>}>
      <p>
        <b>{p.message}</b>
      </p>
      <p className="small muted">
        {[p.code, p.status ? `status ${p.status}` : '', p.requestId ? `request ${p.requestId}` : '']
          .filter(Boolean)
          .join(' · ')}
      </p>
      {p.status === 401 && (
        <p>
          <a href={location.pathname + location.search}>Sign in again</a>.
        </p>
      )}
    </Notice>
  )
}

// Loading shows nothing for a moment, then the shape of a page, then the name of the missing data.
export function Loading({ what }: { what: string }) {
  const [step, set] = useState(0)
  useEffect(() => {
    const ts = [150, 1000, 10000].map((ms, i) => setTimeout(() => set(i + 1), ms))
    return () => ts.forEach(clearTimeout)
  }, [])
  return (
    <div aria-live="polite" className="skeletons">
      {step > 0 && (
        <>
          <div className="skeleton head" />
          <div className="skeleton body" />
        </>
      )}
      {step > 1 && <p className="muted">Waiting for {what}…</p>}
      {step > 2 && <p>No response for 10 s. Check that the managed service is running.</p>}
    </div>
  )
}

// EmptyState says what would be here, and the one thing to do about it.
export function EmptyState({
  icon,
  title,
  children,
  action,
  cli,
  slim,
}: {
  icon?: IconName
  title?: ReactNode
  children?: ReactNode
  action?: ReactNode
  cli?: Command
  slim?: boolean
}) {
  return (
    <div className={`blank ${slim ? 'slim' : ''}`}>
      {!slim && <Icon name={icon ?? 'empty'} />}
      {title && <h2>{title}</h2>}
      {children && <p>{children}</p>}
      {action && <div className="row">{action}</div>}
      {cli && <Cli line={cli} />}
    </div>
  )
}

// Empty is an EmptyState without a title.
export const Empty = ({ children, action, cli }: { children: ReactNode; action?: ReactNode; cli?: Command }) => (
  <EmptyState action={action} cli={cli}>
    {children}
  </EmptyState>
)
