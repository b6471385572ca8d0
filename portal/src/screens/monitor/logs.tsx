// Logs: up to a million lines of all nodes, with only those in view in the page.
import { useDeferredValue, useEffect, useLayoutEffect, useRef, useState } from 'react'
import { useLocation, useSearch } from 'wouter'
import * as api from '../../api/portal'
import { withdrawn } from '../../api/reads'
import * as commands from '../../commands'
import {
  Button,
  Check,
  Cli,
  Dialog,
  EmptyState,
  Facts,
  OldData,
  ProblemView,
  Search,
  Segments,
  Title,
  dateTime,
  download,
  count,
  number,
  plain,
  type Tone,
} from '../../ui/ui'
import { Crumb, type PageProps } from '../../network/page'

export interface LogLine {
  node: number
  time: string
  level: string
  tag?: string
  source?: string
  text: string
  exception?: boolean
}
interface Page {
  value: LogLine[]
  cursor: string
}

const LINES_MAX = 1_000_000
const ROW = 22 // pixels, as in the styles
const HEIGHT_MAX = 10_000_000 // browsers draw no higher element reliably
const SLICE = 25_000 // lines that are searched before the page may react
const FROM_OLDEST = 'e30' // the cursor {}, before the first line

const levels: Record<string, [rank: number, name: string, tone: Tone]> = {
  trace: [0, 'trace', 'stopped'],
  debug: [1, 'debug', 'stopped'],
  info: [2, 'info', 'stopped'],
  fail: [3, 'error', 'failed'],
  fatal: [4, 'fatal', 'failed'],
}
// Nodes log most exceptions as info. A panic's lines have no level.
const levelOf = (l: LogLine): (typeof levels)[string] =>
  l.exception ? [3, 'exception', 'failed'] : (levels[l.level] ?? [3, '', 'failed'])

export interface Filter {
  text: string
  level: string
  node: string
}
export const matches = (l: LogLine, f: Filter) =>
  (!f.node || String(l.node) === f.node) &&
  (!f.level || levelOf(l)[0] >= levels[f.level]![0]) &&
  (!f.text || l.text.toLowerCase().includes(f.text) || !!l.source?.toLowerCase().includes(f.text))

const timeText = (l: LogLine) =>
  l.time.startsWith('0001')
    ? ''
    : `${dateTime(l.time, 'time').replace(' UTC', '')}.${String(new Date(l.time).getMilliseconds()).padStart(3, '0')}`
// A node escapes the line ends of a stack trace.
const messageOf = (l: LogLine) => plain(l.exception ? l.text.replaceAll('\\n', '\n') : l.text)
const lineText = (l: LogLine) => `${l.time} node ${l.node} ${l.level}${l.tag ? ` [${l.tag}]` : ''} ${l.text}`

// merge adds lines to a list in the order of time, and returns the first position that has changed.
// A node that wrote more is read later, so new lines can belong before the end.
export function merge(list: LogLine[], more: LogLine[]): number {
  let from = list.length
  while (from > 0 && list[from - 1]!.time > more[0]!.time) from--
  const tail = list.splice(from).concat(more)
  if (tail.length > more.length) tail.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0))
  for (const l of tail) list.push(l)
  return from
}

// useLines reads the last lines, then the new ones, or all from the oldest on. The server selects those with a tag.
function useLines(n: api.Network, all: boolean, tag: string) {
  const lines = useRef<LogLine[]>([])
  const moved = useRef(Infinity) // lines from here on have moved since the last search
  const [version, setVersion] = useState(0)
  const [reading, setReading] = useState(true)
  const [error, setError] = useState<unknown>()
  const readAt = useRef(0)
  const path = api.armPath(n)
  useEffect(() => {
    let live = true
    let timer: ReturnType<typeof setTimeout>
    lines.current = []
    setVersion(v => v + 1)
    setReading(true)
    const start = all ? FROM_OLDEST : ''
    const ask = async (cursor: string) => {
      let next = cursor
      try {
        const { value, cursor: got } = (
          await api.arm<Page>('GET', `${path}/logs?limit=5000${tag && `&tag=${tag}`}&cursor=${cursor}`)
        ).body
        if (!live) return
        next = got
        readAt.current = Date.now()
        if (value.length) {
          const list = lines.current
          moved.current = Math.min(moved.current, merge(list, value))
          if (list.length > LINES_MAX) lines.current = list.slice(-LINES_MAX * 0.9)
          setVersion(v => v + 1)
        }
        setError(undefined)
        if ((all || value.length > 0) && next !== cursor) {
          timer = setTimeout(() => void ask(next), all ? 0 : 1000)
          return
        }
      } catch (e) {
        if (!live) return
        if (withdrawn(e)) {
          lines.current = []
          next = start
        }
        setError(e)
      }
      setReading(false)
      timer = setTimeout(() => void ask(next), 2000)
    }
    void ask(start)
    return () => {
      live = false
      clearTimeout(timer)
    }
  }, [path, all, tag])
  return { lines, moved, version, reading, error, readAt }
}

// useMatches returns the positions of the lines that a filter selects. It searches in slices, so
// that typing stays fluid.
function useMatches(lines: { current: LogLine[] }, moved: { current: number }, version: number, filter: Filter) {
  const key = JSON.stringify(filter)
  const state = useRef({ key: '', list: lines.current, done: 0, found: [] as number[] })
  const [, draw] = useState(0)
  useEffect(() => {
    const s = state.current
    if (s.key !== key || s.list !== lines.current || s.done > lines.current.length)
      state.current = { key, list: lines.current, done: 0, found: [] }
    let timer: ReturnType<typeof setTimeout>
    const search = () => {
      const s = state.current
      s.done = Math.min(s.done, moved.current)
      moved.current = Infinity
      while ((s.found.at(-1) ?? -1) >= s.done) s.found.pop()
      const end = Math.min(s.done + SLICE, s.list.length)
      for (; s.done < end; s.done++) if (matches(s.list[s.done]!, filter)) s.found.push(s.done)
      draw(v => v + 1)
      if (s.done < s.list.length) timer = setTimeout(search)
    }
    search()
    return () => clearTimeout(timer)
  }, [key, version, lines])
  return state.current.list === lines.current ? state.current.found : [] // else it is searched next
}

export function Logs({ n }: PageProps) {
  const [path, go] = useLocation()
  const params = new URLSearchParams(useSearch())
  const [all, setAll] = useState(false)
  const [follow, setFollow] = useState(true)
  const [open, setOpen] = useState<LogLine>()
  const tag = params.get('tag') === 'app' ? 'app' : ''
  const { lines, moved, version, reading, error, readAt } = useLines(n, all, tag)
  const filter = {
    text: useDeferredValue(params.get('q') ?? '').toLowerCase(),
    level: params.get('level') ?? '',
    node: params.get('node') ?? '',
  }
  if (!levels[filter.level]) filter.level = ''
  const found = useMatches(lines, moved, version, filter)
  const set = (k: string, v: string) => {
    const p = new URLSearchParams(params)
    if (v) p.set(k, v)
    else p.delete(k)
    go(`${path}${p.size ? `?${p}` : ''}`, { replace: true })
  }
  const nodes = [
    ...new Set([...(n.status.nodes ?? []).map(s => s.ordinal), ...lines.current.slice(-5000).map(l => l.node)]),
  ].sort((a, b) => a - b)
  const filtered = !!(filter.text || filter.level || filter.node)
  return (
    <>
      <Title
        crumb={<Crumb n={n} />}
        actions={
          <Button
            disabled={!found.length}
            onPress={() =>
              download(`${n.name}.log`, found.map(i => `${lineText(lines.current[i]!)}\n`).join(''), 'text/plain')
            }
          >
            Download
          </Button>
        }
      >
        Logs
      </Title>
      {error !== undefined &&
        (lines.current.length ? (
          <OldData at={readAt.current} why={(error as Error).message} />
        ) : (
          <ProblemView error={error} />
        ))}
      <div className="row">
        <Search label="Search" value={params.get('q') ?? ''} onChange={v => set('q', v)} />
        <Segments
          label="Lines"
          value={tag}
          onChange={v => set('tag', v)}
          options={[
            { value: '', name: 'All lines' },
            { value: 'app', name: 'Application' },
          ]}
        />
        <select aria-label="Level" className="fit" value={filter.level} onChange={e => set('level', e.target.value)}>
          <option value="">All levels</option>
          <option value="info">Info and above</option>
          <option value="fail">Errors and exceptions</option>
        </select>
        <select aria-label="Node" className="fit" value={filter.node} onChange={e => set('node', e.target.value)}>
          <option value="">All nodes</option>
          {nodes.map(o => (
            <option key={o} value={o}>
              Node {o}
            </option>
          ))}
        </select>
        <Check value={follow} onChange={setFollow}>
          Follow
        </Check>
        <Check value={all} onChange={setAll}>
          From the oldest line
        </Check>
      </div>
      <Lines lines={lines.current} found={found} follow={follow} unfollow={() => setFollow(false)} open={setOpen}>
        {reading ? (
          <EmptyState slim>Reading the logs…</EmptyState>
        ) : error !== undefined && !lines.current.length ? (
          <EmptyState slim>Cannot read the logs. The page keeps trying.</EmptyState>
        ) : filtered && lines.current.length ? (
          <EmptyState
            icon="search"
            title="No matching lines"
            action={<Button onPress={() => go(path, { replace: true })}>Clear filter</Button>}
          >
            {all ? 'No line has this text.' : 'Only the last lines were searched.'}
          </EmptyState>
        ) : (
          <EmptyState icon="logs" title="No lines">
            {tag
              ? 'The application has logged nothing. Its console output and its exceptions appear here.'
              : 'The nodes have logged nothing, or their logs are not on the machine of the managed service.'}
          </EmptyState>
        )}
      </Lines>
      <p className="small muted" role="status">
        {filtered
          ? `${number(found.length)} of ${count(lines.current.length, 'line')}`
          : count(lines.current.length, 'line')}
        {reading && all ? ', reading more…' : ''}
      </p>
      {open && (
        <Dialog title={open.exception ? 'Exception' : 'Log line'} open onClose={() => setOpen(undefined)}>
          <Facts
            rows={[
              ['Time', open.time.startsWith('0001') ? '–' : open.time],
              ['Node', open.node],
              ['Level', levels[open.level]?.[1] ?? '–'],
              ['Tag', open.tag ?? '–'],
              ['Source', open.source ? <span className="hash">{open.source}</span> : '–'],
            ]}
          />
          <pre className="whole">{messageOf(open)}</pre>
          <div className="row end">
            <Button kind="primary" onPress={() => setOpen(undefined)}>
              Close
            </Button>
          </div>
        </Dialog>
      )}
      <details className="how">
        <summary>On the command line</summary>
        <Cli line={commands.followLogs(n, tag)} />
      </details>
    </>
  )
}

// Lines draws the lines in view. Above HEIGHT_MAX, the scroll bar stands for more than one line a row.
function Lines({
  lines,
  found,
  follow,
  unfollow,
  open,
  children,
}: {
  lines: LogLine[]
  found: number[]
  follow: boolean
  unfollow: () => void
  open: (l: LogLine) => void
  children: React.ReactNode
}) {
  const box = useRef<HTMLDivElement>(null)
  const [at, setAt] = useState({ top: 0, view: 600 })
  const height = Math.min(found.length * ROW, HEIGHT_MAX)
  const rows = Math.ceil(at.view / ROW)
  const room = height - at.view
  const first =
    room <= 0
      ? 0
      : Math.max(0, Math.round((Math.min(at.top, room) / room) * (found.length - Math.floor(at.view / ROW))))
  useLayoutEffect(() => {
    const measure = () => box.current && setAt({ top: box.current.scrollTop, view: box.current.clientHeight })
    measure()
    const o = new ResizeObserver(measure)
    o.observe(box.current!)
    return () => o.disconnect()
  }, [])
  useLayoutEffect(() => {
    if (follow && box.current) box.current.scrollTop = box.current.scrollHeight
  }, [follow, height, found.length])
  return (
    <section
      className="log"
      ref={box}
      tabIndex={0}
      aria-label="Log lines"
      onScroll={e => setAt({ top: e.currentTarget.scrollTop, view: e.currentTarget.clientHeight })}
      onTouchMove={unfollow}
      onKeyDown={e => ['ArrowUp', 'PageUp', 'Home'].includes(e.key) && unfollow()}
      onWheel={e => e.deltaY < 0 && unfollow()}
    >
      {!found.length ? (
        children
      ) : (
        <div style={{ height }}>
          <div className="window">
            {found.slice(first, first + rows).map(i => {
              const l = lines[i]!
              const [, name, tone] = levelOf(l)
              return (
                <button
                  type="button"
                  key={i}
                  className={`line ${tone === 'failed' ? 's-failed' : ''} ${l.exception ? 'exception' : ''}`}
                  onClick={() => open(l)}
                >
                  <span className="muted">{timeText(l)}</span>
                  <span className="muted">{l.node}</span>
                  <span className="level">{name === 'info' ? '' : name}</span>
                  <span className="message">{messageOf(l)}</span>
                </button>
              )
            })}
          </div>
        </div>
      )}
    </section>
  )
}
