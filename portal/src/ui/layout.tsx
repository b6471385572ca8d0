// The parts that a page is arranged of.
import { useEffect, type ReactNode } from 'react'
import { Link } from 'wouter'
import { number } from './format'

// Title is the header of a page: where it is, its name, a state beside it, one sentence, actions.
export function Title({
  children,
  crumb,
  actions,
  state,
  lead,
}: {
  children: ReactNode
  crumb?: ReactNode
  actions?: ReactNode
  state?: ReactNode
  lead?: ReactNode
}) {
  useEffect(() => {
    const text = document.querySelector('h1')?.textContent
    document.title = text ? `${text} · Synod` : 'Synod'
  })
  return (
    <div className="title">
      <div>
        {crumb && <div className="crumb">{crumb}</div>}
        <div className="row">
          <h1 tabIndex={-1}>{children}</h1>
          {state}
        </div>
        {lead && <p className="lead">{lead}</p>}
      </div>
      {actions && <div className="row">{actions}</div>}
    </div>
  )
}
export const PageHeader = Title

export function Panel({
  title,
  children,
  actions,
  tone,
  flush,
  level,
}: {
  title?: ReactNode
  children?: ReactNode
  actions?: ReactNode
  tone?: 'red' | 'amber'
  flush?: boolean
  level?: 3
}) {
  const H = level === 3 ? 'h3' : 'h2'
  return (
    <section className={`panel ${tone ?? ''} ${flush ? 'flush' : ''}`}>
      {(title || actions) && (
        <header>
          {title && <H>{title}</H>}
          {actions && <div className="row">{actions}</div>}
        </header>
      )}
      {children}
    </section>
  )
}

export function Facts({ rows }: { rows: [ReactNode, ReactNode][] }) {
  return (
    <dl className="facts">
      {rows.map(([k, v], i) => (
        <FactRow key={i} k={k} v={v} />
      ))}
    </dl>
  )
}
const FactRow = ({ k, v }: { k: ReactNode; v: ReactNode }) => (
  <>
    <dt>{k}</dt>
    <dd>{v}</dd>
  </>
)

export type Points = (number | null)[]

// Sparkline is the shape of a series, without axes. The text beside it says its value.
export function Sparkline({ points: all, tone }: { points: Points; tone?: 'failed' | 'healthy' }) {
  const points = all.slice(
    Math.max(
      all.findIndex(p => p !== null),
      0,
    ),
  ) // from when there is something
  const known = points.filter(p => p !== null)
  const max = Math.max(...known, 0)
  const at = (v: number, i: number) =>
    `${((i / Math.max(points.length - 1, 1)) * 100).toFixed(2)} ${(38 - (max > 0 ? v / max : 0) * 34).toFixed(2)}`
  const runs: string[][] = [[]]
  points.forEach((v, i) => (v === null ? runs.push([]) : runs.at(-1)!.push(at(v, i))))
  const lines = known.length > 1 ? runs.filter(r => r.length > 0) : [] // one value would be a speck on the edge
  return (
    <svg
      className={`spark ${tone ? `s-${tone}` : ''}`}
      viewBox="0 0 100 40"
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {lines.map((r, i) => (
        <g key={i}>
          <path className="area" d={`M${r[0]!.split(' ')[0]} 40L${r.join('L')}L${r.at(-1)!.split(' ')[0]} 40z`} />
          <path className={r.length > 1 ? 'line' : 'line dot'} d={`M${r.join('L')}h0`} />
        </g>
      ))}
    </svg>
  )
}

// Stat is a tile with one number, a note that explains it, and its recent course.
export function Stat({
  label,
  value,
  unit,
  note,
  points,
  tone,
  href,
  children,
}: {
  label: string
  value?: number | string | null
  unit?: string
  note?: ReactNode
  points?: Points
  tone?: 'failed' | 'healthy'
  href?: string
  children?: ReactNode
}) {
  const [shown, small] = typeof value === 'string' ? [value, unit] : number(value, unit).split(/ (?=\D+$)/)
  const inner = (
    <>
      <span className="label">
        <span>{label}</span>
        {children}
      </span>
      <span className={`value ${typeof value === 'string' && tone === 'failed' ? 's-failed' : ''}`}>
        {shown}
        {small && <small> {small}</small>}
      </span>
      <span className="note">{note}</span>
      {points ? <Sparkline points={points} tone={tone} /> : <span className="spark" />}
    </>
  )
  return href ? (
    <Link className="stat" href={href}>
      {inner}
    </Link>
  ) : (
    <div className="stat">{inner}</div>
  )
}

export const Stats = ({ label, children }: { label: string; children: ReactNode }) => (
  <section className="stats" aria-label={label}>
    {children}
  </section>
)
