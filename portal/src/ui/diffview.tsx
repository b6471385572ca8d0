import { useMemo, useState } from 'react'
import { diffLines, fold, type Line } from './diff'
import { count, plain } from './ui'

const ELEMENTS_MAX = 2000 // further lines share one element, which keeps the page quick

const tags = { '+': 'ins', '-': 'del', ' ': 'span' } as const

// A last line end begins no further line, unless only one of the texts has it.
const linesOf = (before: string, after: string) =>
  [before, after].every(text => !text || text.endsWith('\n'))
    ? diffLines(before.slice(0, -1), after.slice(0, -1))
    : diffLines(before, after)

// TextChange is the difference of one file. A file that is new has no before, and a deleted one no after.
export function TextChange(p: { name: string; before?: string; after?: string; open?: boolean }) {
  const lines = useMemo(() => linesOf(p.before ?? '', p.after ?? ''), [p.before, p.after])
  const [open, setOpen] = useState(!!p.open)
  const [more, less] = ['+', '-'].map(kind => lines.filter(l => l.kind === kind).length)
  const state = p.before === undefined ? ' (new)' : p.after === undefined ? ' (deleted)' : ''
  return (
    <details className="file-diff" open={open} onToggle={e => setOpen(e.currentTarget.open)}>
      <summary>
        <bdi className="mono">{plain(p.name)}</bdi>
        {state}: {count(more!, 'line')} added, {less} removed
      </summary>
      {open && <DiffView label={`${p.name}, present and proposed`} all={lines} />}
    </details>
  )
}

function DiffView({ all, label }: { all: Line[]; label: string }) {
  const [whole, setWhole] = useState(false)
  const lines = useMemo(() => {
    let last = 0
    const numbered = all.map(l => ({ ...l, number: l.kind === '-' ? undefined : ++last }))
    return whole ? numbered : fold(numbered)
  }, [all, whole])
  if (!lines.length) return <p className="muted inset">No difference.</p>
  const rest = lines.slice(ELEMENTS_MAX).map(l => `${l.kind} ${l.text}`)
  return (
    <div className="diff" tabIndex={0} role="group" aria-label={label}>
      {lines.slice(0, ELEMENTS_MAX).map((l, i) => {
        if (l.kind === '…')
          return (
            <button
              key={i}
              type="button"
              title="Show the whole file"
              onClick={e => {
                e.currentTarget.parentElement?.focus({ preventScroll: true })
                setWhole(true)
              }}
            >
              … {l.text} …
            </button>
          )
        const Tag = tags[l.kind]
        return (
          <Tag key={i} data-line={l.number}>
            {plain(l.text) || ' '}
          </Tag>
        )
      })}
      {rest.length > 0 && <div>{plain(rest.join('\n'))}</div>}
    </div>
  )
}
