// The table of every list. Columns have kinds, which decide on width, alignment and format.
import { useWindowVirtualizer } from '@tanstack/react-virtual'
import { memo, useLayoutEffect, useMemo, useRef, useState, type KeyboardEvent, type ReactNode } from 'react'
import { Link } from 'wouter'
import { compareText, count, number } from './format'
import { Icon } from './icons'
import { Badge, DateTime, Identifier, type Tone } from './values'

export type Column<R> = { name: string; width?: number; extra?: boolean; hidden?: boolean } & (
  | { kind: 'name'; value: (r: R) => string; cell?: (r: R) => ReactNode; words?: boolean } // words may be translated
  | { kind: 'text'; value?: (r: R) => string | undefined; cell?: (r: R) => ReactNode; exact?: boolean } // never translated
  | { kind: 'identifier'; value: (r: R) => string | undefined; folded?: boolean }
  | { kind: 'time'; value: (r: R) => string | number | undefined; only?: 'date'; bare?: boolean; none?: string }
  | { kind: 'number'; value: (r: R) => number | undefined; unit?: string; cell?: (r: R) => ReactNode }
  | { kind: 'status'; value: (r: R) => [Tone, string] }
  | { kind: 'actions'; cell: (r: R) => ReactNode }
)

// Least widths in pixels. Names and texts share what is left.
const widths: Record<Column<unknown>['kind'], number> = {
  name: 180,
  text: 130,
  identifier: 168,
  time: 264,
  number: 104,
  status: 136,
  actions: 130,
}
const leastOf = <R,>(c: Column<R>) =>
  c.width ?? (c.kind === 'time' ? (c.bare ? (c.only ? 120 : 168) : c.only ? 200 : widths.time) : widths[c.kind])

const VIRTUAL = 80 // rows; above that only those in view are in the page

function cellOf<R>(c: Column<R>, r: R, href?: string): ReactNode {
  switch (c.kind) {
    case 'name':
      return (
        <>
          {href ? (
            <Link data-row href={href} translate={c.words ? 'yes' : 'no'}>
              {c.value(r)}
            </Link>
          ) : (
            <b translate={c.words ? 'yes' : 'no'}>{c.value(r)}</b>
          )}
          {c.cell && <> {c.cell(r)}</>}
        </>
      )
    case 'text':
      return c.cell ? c.cell(r) : c.value?.(r) || <span className="muted">–</span>
    case 'identifier':
      return <Identifier value={c.value(r)} label={`the ${c.name.toLowerCase()}`} />
    case 'time':
      return <DateTime at={c.value(r)} only={c.only} bare={c.bare} none={c.none} />
    case 'number':
      return c.cell ? c.cell(r) : number(c.value(r), c.unit)
    case 'status':
      return <Badge tone={c.value(r)[0]}>{c.value(r)[1]}</Badge>
    case 'actions':
      return c.cell(r)
  }
}

function keyOf<R>(c: Column<R>, r: R): string | number {
  if (c.kind === 'actions') return ''
  const v = c.value?.(r)
  return Array.isArray(v) ? v[1] : c.kind === 'time' && v ? Date.parse(String(v)) || Number(v) : (v ?? '')
}

const compare = (a: string | number, b: string | number) =>
  typeof a === 'number' && typeof b === 'number' ? a - b : compareText(String(a), String(b))

interface TableProps<R> {
  label: string
  rows: R[]
  id: (r: R) => string
  columns: Column<R>[]
  href?: (r: R) => string | undefined
  empty?: ReactNode
}

// Table is a list of things, or empty if there are none. Folded identifiers appear on request.
export function Table<R>(p: TableProps<R>) {
  const [unfolded, setUnfolded] = useState(false)
  const folded = p.columns.filter(c => c.kind === 'identifier' && c.folded)
  if (!p.rows.length && p.empty) return p.empty
  if (!folded.length) return <Grid {...p} />
  return (
    <>
      <Grid {...p} columns={p.columns.filter(c => unfolded || !folded.includes(c))} />
      <div className="unfold">
        <button type="button" className="quiet" onClick={() => setUnfolded(!unfolded)}>
          {unfolded ? 'Hide' : 'Show'} IDs<span className="sr"> of {p.label}</span>
        </button>
      </div>
    </>
  )
}

// arrange chooses the columns for a width, and shares the rest of the width among them.
function arrange<R>(given: Column<R>[], room: number) {
  const all = given.filter(c => !c.hidden)
  const need = (cs: Column<R>[]) => cs.reduce((n, c) => n + leastOf(c), 0)
  let columns = all
  while (room && need(columns) > room && columns.some(c => c.extra)) {
    const last = columns.findLastIndex(c => c.extra)
    columns = columns.filter((_, i) => i !== last)
  }
  const narrow = room > 0 && need(columns) > room
  if (narrow) columns = all
  const weights = columns.map(c => (c.width ? 0 : c.kind === 'name' || c.kind === 'text' ? 4 : 1))
  const weight = weights.reduce<number>((a, b) => a + b, 0) || 1
  const spare = Math.max(0, room - need(columns))
  return { all, columns, narrow, shares: columns.map((c, i) => leastOf(c) + (spare * weights[i]!) / weight) }
}

interface RowProps<R> {
  r: R
  columns: Column<R>[]
  href?: string
  index: number
  measure?: (e: HTMLTableRowElement | null) => void // of rows in long tables
}

function Row<R>({ r, columns, href, index, measure }: RowProps<R>) {
  return (
    <tr role="row" data-index={index} ref={measure} aria-rowindex={measure ? index + 2 : undefined}>
      {columns.map(c => (
        <td
          key={c.name}
          role="cell"
          className={`k-${c.kind}`}
          data-label={c.name}
          translate={c.kind === 'text' && c.exact ? 'no' : undefined}
        >
          {cellOf(c, r, href)}
        </td>
      ))}
    </tr>
  )
}
const MemoRow = memo(Row<object>)

// Grid never gets wider than its card: columns marked extra go first when there is no room, and
// in narrow cards each row becomes a list of labelled facts.
function Grid<R>({ label, rows, id, columns: given, href }: TableProps<R>) {
  const box = useRef<HTMLDivElement>(null)
  const [room, setRoom] = useState(0)
  const [top, setTop] = useState(0)
  const [sort, setSort] = useState<{ name: string; down: boolean }>()
  useLayoutEffect(() => {
    const measure = () => {
      if (!box.current) return
      setRoom(box.current.clientWidth)
      setTop(box.current.getBoundingClientRect().top + scrollY)
    }
    measure()
    const observer = new ResizeObserver(measure)
    if (box.current) observer.observe(box.current)
    return () => observer.disconnect()
  }, [rows.length > 0])

  // All of this stays the same while somebody scrolls, so that only new rows are drawn.
  const { all, columns, narrow, shares } = useMemo(() => arrange(given, room), [given, room])
  const sorted = useMemo(() => {
    const by = sort && all.find(c => c.name === sort.name)
    if (!by) return rows
    return rows
      .map(r => ({ r, key: keyOf(by, r) }))
      .sort((a, b) => compare(a.key, b.key) * (sort.down ? -1 : 1))
      .map(x => x.r)
  }, [rows, all, sort])
  const long = sorted.length > VIRTUAL
  const v = useWindowVirtualizer({
    count: long ? sorted.length : 0,
    estimateSize: () => (narrow ? 40 + columns.length * 24 : 41),
    overscan: 15,
    scrollMargin: top,
  })
  useLayoutEffect(() => v.measure(), [narrow]) // the rows have other heights now
  const items = long ? v.getVirtualItems() : sorted.map((_, index) => ({ index, start: 0, end: 0 }))
  const before = long && items.length ? items[0]!.start - top : 0
  const after = long && items.length ? v.getTotalSize() + top - items.at(-1)!.end : 0

  // Arrows go from row to row, as j and k do from anywhere on the page.
  const move = (e: KeyboardEvent) => {
    const step = e.key === 'ArrowDown' ? 1 : e.key === 'ArrowUp' ? -1 : 0
    if (!step || !(e.target as HTMLElement).matches('[data-row]')) return
    const links = [...box.current!.querySelectorAll<HTMLElement>('[data-row]')]
    e.preventDefault()
    links[links.indexOf(e.target as HTMLElement) + step]?.focus()
  }
  const press = (c: Column<R>) =>
    setSort(s =>
      s?.name !== c.name
        ? { name: c.name, down: c.kind === 'number' || c.kind === 'time' }
        : { name: c.name, down: !s.down },
    )

  return (
    <div className="grid" ref={box} data-narrow={narrow || undefined}>
      <table role="table" aria-label={label} aria-rowcount={long ? sorted.length + 1 : undefined} onKeyDown={move}>
        <colgroup>
          {columns.map((c, i) => (
            <col key={c.name} style={{ width: room ? shares[i] : undefined }} />
          ))}
        </colgroup>
        <thead role="rowgroup">
          <tr role="row">
            {columns.map(c => (
              <th
                key={c.name}
                role="columnheader"
                className={`k-${c.kind}`}
                aria-sort={sort?.name === c.name ? (sort.down ? 'descending' : 'ascending') : undefined}
              >
                {c.kind === 'actions' ? (
                  <span className="sr">{c.name}</span>
                ) : !('value' in c && c.value) || rows.length < 2 ? (
                  c.name
                ) : (
                  <button type="button" onClick={() => press(c)}>
                    {c.name}
                    {sort?.name === c.name && <Icon name={sort.down ? 'down' : 'up'} />}
                  </button>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody role="rowgroup">
          {before > 0 && (
            <tr className="gap" aria-hidden="true">
              <td colSpan={columns.length} style={{ height: before }} />
            </tr>
          )}
          {items.map(i => {
            const r = sorted[i.index]!
            return (
              <MemoRow
                key={id(r)}
                r={r as object}
                columns={columns as Column<object>[]}
                href={href?.(r)}
                index={i.index}
                measure={long ? v.measureElement : undefined}
              />
            )
          })}
          {after > 0 && (
            <tr className="gap" aria-hidden="true">
              <td colSpan={columns.length} style={{ height: after }} />
            </tr>
          )}
        </tbody>
      </table>
      {long && <p className="count small muted">{count(sorted.length, 'row')}</p>}
    </div>
  )
}
