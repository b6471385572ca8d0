// Single values: states, identifiers, times, and where a fact comes from.
import { useEffect, useState, type ReactNode } from 'react'
import { Button as AriaButton, Tooltip, TooltipTrigger } from 'react-aria-components'
import { ago, dateTime, plain, shorten, timeOf } from './format'
import { Icon } from './icons'

export type Tone = 'healthy' | 'working' | 'attention' | 'failed' | 'stopped' | 'unknown'

export const Glyph = ({ tone }: { tone: Tone }) => (
  <Icon name={tone} className={`s-${tone} ${tone === 'working' ? 'turn' : ''}`} />
)

// Name is a name that somebody has chosen. A browser that translates the page leaves it as it is.
export const Name = ({ children }: { children: string }) => <bdi translate="no">{plain(children)}</bdi>

// Status is a state in a sentence or a list: a glyph, a colour and always a word. Each tone gets a new element, because
// a translator that still works on the old word would put its translation into the old one.
export function Status({ tone, children }: { tone: Tone; children: ReactNode }) {
  return (
    <span className={`status s-${tone}`}>
      <Glyph tone={tone} />
      <span key={tone}>{children}</span>
    </span>
  )
}

// Badge is a state in a table or beside a heading. One or two words.
export function Badge({ tone, children }: { tone: Tone; children: ReactNode }) {
  return (
    <span className={`badge s-${tone}`}>
      <Glyph tone={tone} />
      <span key={tone} className="clip">
        {children}
      </span>
    </span>
  )
}

export type Provenance = 'verified' | 'reported' | 'unverifiable'
const marks: Record<Provenance, string> = {
  verified: 'Verified in this browser',
  reported: 'Reported by the managed service, not verified',
  unverifiable: 'Cannot be verified',
}

// Mark shows the source of a fact.
export function Mark({ kind, text }: { kind: Provenance; text?: string }) {
  const full = text ? `${marks[kind]}: ${text}` : marks[kind]
  return (
    <span role="img" tabIndex={0} className={`mark ${kind === 'verified' ? 'v' : ''}`} title={full} aria-label={full}>
      <Icon name={kind} />
    </span>
  )
}

// Copy copies a text. If the browser refuses, it shows the text for selection. shown is a text
// that the button tells by hover and focus.
export function Copy({ text, label, shown }: { text: string; label?: string; shown?: string }) {
  const [state, setState] = useState<'' | 'done' | 'refused'>('')
  useEffect(() => {
    if (state !== 'done') return
    const t = setTimeout(() => setState(''), 2000)
    return () => clearTimeout(t)
  }, [state])
  return (
    <>
      <TooltipTrigger delay={300} closeDelay={0}>
        <AriaButton
          className={`copy ${state === 'done' ? 's-healthy' : ''}`}
          aria-label={label ? `Copy ${label}` : 'Copy'}
          onPress={() => {
            const clipboard = navigator.clipboard as Clipboard | undefined
            if (clipboard)
              void clipboard.writeText(text).then(
                () => setState('done'),
                () => setState('refused'),
              )
            else setState('refused')
          }}
        >
          <Icon name={state === 'done' ? 'done' : 'copy'} />
        </AriaButton>
        <Tooltip className={`react-aria-Tooltip ${shown ? 'mono' : ''}`}>{shown ?? 'Copy'}</Tooltip>
      </TooltipTrigger>
      <span className="sr" role="status">
        {state === 'done' ? 'Copied' : ''}
      </span>
      {state === 'refused' && (
        <span className="small">
          Select the text to copy it: <span className="hash">{text}</span>
        </span>
      )}
    </>
  )
}

// Identifier shows the ends of a digest, key or certificate ID on one line. The whole value is
// there on hover and focus, and is what the button copies.
export function Identifier({ value, label, whole }: { value?: string; label?: string; whole?: boolean }) {
  if (!value) return <span className="muted">unknown</span>
  const shown = whole ? value : shorten(value)
  return (
    <span className="copyable">
      <span className={`hash ${whole ? '' : 'line'}`} title={shown === value ? undefined : value}>
        {shown}
      </span>
      <Copy text={value} label={label ?? 'the whole value'} shown={shown === value ? undefined : value} />
    </span>
  )
}
export const Hash = Identifier

// Address shows an address or path on one line, as far as there is room, and copies all of it.
export function Address({ value, label }: { value: string; label: string }) {
  return (
    <span className="copyable">
      <span className="hash line" title={value}>
        {value}
      </span>
      <Copy text={value} label={label} shown={value} />
    </span>
  )
}

const tickers = new Map<number, { now: number; listeners: Set<() => void>; timer: ReturnType<typeof setInterval> }>()

// useNow returns the time, and renders again with the given period. All users of a period share
// one timer.
export function useNow(every = 5000): number {
  const [now, set] = useState(Date.now)
  useEffect(() => {
    const listen = () => set(Date.now())
    let t = tickers.get(every)
    if (!t) {
      const listeners = new Set<() => void>()
      t = { now: 0, listeners, timer: setInterval(() => listeners.forEach(l => l()), every) }
      tickers.set(every, t)
    }
    t.listeners.add(listen)
    return () => {
      t.listeners.delete(listen)
      if (t.listeners.size) return
      clearInterval(t.timer)
      tickers.delete(every)
    }
  }, [every])
  return now
}

// DateTime shows a moment as "18 Dec 2026, 14:05" with its distance beside it. only="date" is
// for days, such as the end of a certificate; bare leaves the distance to hover.
export function DateTime({
  at,
  only,
  bare,
  none,
}: {
  at?: string | number | Date
  only?: 'date' | 'time'
  bare?: boolean
  none?: string
}) {
  const now = useNow()
  const t = timeOf(at)
  if (!t) return <span className="muted">{none ?? 'never'}</span>
  const far = ago(t.getTime() - now)
  return (
    <time dateTime={t.toISOString()} title={bare ? `${far} · ${t.toISOString()}` : t.toISOString()}>
      {dateTime(t, only)}
      {!bare && <span className="ago"> · {far}</span>}
    </time>
  )
}

// Time is the distance of a moment, for sentences: "2 min ago". The date is there on hover.
export function Time({ at }: { at?: string | number }) {
  const now = useNow()
  const t = timeOf(at)
  if (!t) return <span className="muted">never</span>
  return (
    <time dateTime={t.toISOString()} title={dateTime(t)}>
      {ago(t.getTime() - now)}
    </time>
  )
}
