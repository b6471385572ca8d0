// The only wrapper of uPlot: colours from the page's own variables, drawn again when the theme
// changes, with the values under the cursor as text and a table for those who do not see it.
import uPlot from 'uplot'
import { useEffect, useRef, useState, type ReactNode } from 'react'
import { Segments } from './controls'
import { dateTime, formats, number } from './format'
import { isolated, measured } from './series'

// Okabe and Ito's palette, which people with any colour vision can tell apart;
// lines differ by dash as well.
const colours = [
  ['#0072B2', '#56B4E9'],
  ['#D55E00', '#E69F00'],
  ['#009E73', '#2FC99B'],
  ['#CC79A7', '#E7A6CB'],
  ['#5c5f66', '#a4a9b3'],
]
const dashes = [[], [6, 3], [2, 2], [8, 3, 2, 3], [1, 3]]

const DOT = 6 // pixels: a shorter line is drawn as dots

export interface Series {
  name: string
  values: (number | null)[]
}
export interface PlotEvent {
  at: number
  text: string
} // at is in seconds

export const ranges = ['5m', '15m', '1h', '6h', '24h', '7d', '30d'] as const
export type Range = (typeof ranges)[number]
const rangeNames: Record<Range, string> = {
  '5m': '5 min',
  '15m': '15 min',
  '1h': '1 hour',
  '6h': '6 hours',
  '24h': '24 hours',
  '7d': '7 days',
  '30d': '30 days',
}
export const RangePicker = ({ value, onChange }: { value: Range; onChange: (r: Range) => void }) => (
  <Segments
    label="Time range"
    value={value}
    onChange={onChange}
    options={ranges.map(value => ({ value, name: rangeNames[value] }))}
  />
)

// ticks names the marks of the time axis: hours within a day, days beyond.
const ticks = (_: uPlot, splits: number[], __: number, ___: number, step: number) =>
  splits.map(t => {
    const full = dateTime(t * 1000, 'time').replace(/ UTC$/, '')
    return step >= 86400 ? dateTime(t * 1000, 'date').replace(/ \d{4}$/, '') : step >= 60 ? full.slice(0, 5) : full
  })

// Plot draws series over time, in seconds since 1970. unit is one that number() knows. events
// become named lines. from and to fix the ends of the axis; onZoom gets what is dragged over.
export function Plot({
  title,
  times,
  series,
  unit,
  events = [],
  height = 180,
  from,
  to,
  onZoom,
  actions,
}: {
  title: string
  times: number[]
  series: Series[]
  unit: string
  events?: PlotEvent[]
  height?: number
  from?: number
  to?: number
  onZoom?: (from: number, to: number) => void
  actions?: ReactNode
}) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(undefined)
  const [at, setAt] = useState<number>()
  const [dark, setDark] = useState(false)
  const data = [times, ...series.map(s => s.values)] as uPlot.AlignedData
  const latest = useRef({ data, events, from, to, onZoom })
  latest.current = { data, events, from, to, onZoom }
  const names = series.map(s => s.name).join('\n')

  useEffect(() => {
    const draw = () => {
      plot.current?.destroy()
      const probe = document.createElement('span')
      box.current!.append(probe)
      const colour = (v: string) => {
        probe.style.color = `var(${v})`
        return getComputedStyle(probe).color
      }
      const [text, line, card] = [colour('--muted'), colour('--line'), colour('--card')]
      probe.remove()
      const night = Number(/\d+/.exec(card)?.[0] ?? 255) < 100
      setDark(night)
      const font = `11px ${getComputedStyle(document.body).fontFamily}`
      const axis: uPlot.Axis = { stroke: text, grid: { stroke: line, width: 1 }, ticks: { show: false }, font }
      plot.current = new uPlot(
        {
          width: Math.max(240, box.current!.clientWidth),
          height,
          legend: { show: false },
          padding: [8, 18, 0, 0], // on the right, half of the last time’s label
          cursor: {
            sync: { key: 'synod' },
            drag: { x: !!latest.current.onZoom, y: false, setScale: false },
            points: { size: 6 },
          },
          tzDate: t => (formats.utc ? uPlot.tzDate(new Date(t * 1000), 'Etc/UTC') : new Date(t * 1000)),
          scales: {
            x: { range: (_u, min, max) => [latest.current.from ?? min ?? 0, latest.current.to ?? max ?? 1] },
            y: { range: (_u, min, max) => [Math.min(0, min ?? 0), (max ?? 0) > 0 ? max! * 1.1 : 1] },
          },
          axes: [
            { ...axis, values: ticks, size: 28 },
            { ...axis, size: 64, values: (_u, splits) => splits.map(v => number(v, unit)) },
          ],
          series: [
            {},
            ...names.split('\n').map((label, i) => ({
              label,
              stroke: colours[i % 5]![night ? 1 : 0],
              dash: dashes[i % 5],
              width: 1.5,
              points: {
                show: false,
                size: i ? 5 : 7,
                fill: colours[i % 5]![night ? 1 : 0],
                filter: (u: uPlot) =>
                  isolated(u.data[i + 1] as Series['values'], Math.ceil((DOT * u.data[0].length) / u.width)),
              },
              fill: i === 0 && !names.includes('\n') ? `${colours[0]![night ? 1 : 0]}1f` : undefined,
            })),
          ],
          hooks: {
            setCursor: [u => setAt(u.cursor.idx ?? undefined)],
            setSelect: [
              u => {
                if (u.select.width > 4)
                  latest.current.onZoom?.(
                    u.posToVal(u.select.left, 'x'),
                    u.posToVal(u.select.left + u.select.width, 'x'),
                  )
                u.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false)
              },
            ],
            draw: [
              u => {
                let free = -Infinity // where the last text ends
                for (const e of latest.current.events) {
                  const x = u.valToPos(e.at, 'x', true)
                  if (x < u.bbox.left || x > u.bbox.left + u.bbox.width) continue
                  u.ctx.save()
                  u.ctx.strokeStyle = u.ctx.fillStyle = text
                  u.ctx.font = `${11 * devicePixelRatio}px sans-serif`
                  u.ctx.textAlign = 'left'
                  u.ctx.setLineDash([4, 4])
                  u.ctx.beginPath()
                  u.ctx.moveTo(x, u.bbox.top)
                  u.ctx.lineTo(x, u.bbox.top + u.bbox.height)
                  u.ctx.stroke()
                  const width = u.ctx.measureText(e.text).width + 8
                  const left = x + width > u.bbox.left + u.bbox.width ? x - width : x + 4
                  if (left > free) {
                    u.ctx.fillText(e.text, left, u.bbox.top + 11 * devicePixelRatio)
                    free = left + width
                  }
                  u.ctx.restore()
                }
              },
            ],
          },
        },
        latest.current.data,
        box.current!,
      )
    }
    draw()
    const resize = new ResizeObserver(() => {
      // This runs once more when the page is left and its box is gone.
      if (box.current) plot.current?.setSize({ width: Math.max(240, box.current.clientWidth), height })
    })
    resize.observe(box.current!)
    const system = matchMedia('(prefers-color-scheme: dark)')
    system.addEventListener('change', draw)
    return () => {
      resize.disconnect()
      system.removeEventListener('change', draw)
      plot.current?.destroy()
    }
  }, [names, unit, height])
  useEffect(() => plot.current?.setData(latest.current.data), [times.length, times[0], times.at(-1), from, to])

  const rows = measured(times, series).slice(-20)
  const pointed = at !== undefined && at < times.length
  const i = pointed ? at : (rows.at(-1) ?? -1)
  return (
    <figure className="panel">
      <figcaption className="plot-head">
        <h2>{title}</h2>
        {actions}
        <div className="plot-legend">
          <span>
            {!pointed && i >= 0 && i < times.length - 2 && 'last value at '}
            {times[i] === undefined
              ? 'no data'
              : dateTime(times[i] * 1000, times.at(-1)! - times[0]! > 86400 ? undefined : 'time')}
          </span>
          {series.map((s, n) => (
            <span key={s.name}>
              <svg viewBox="0 0 18 8" aria-hidden="true">
                <line
                  x1="0"
                  x2="18"
                  y1="4"
                  y2="4"
                  stroke={colours[n % 5]![dark ? 1 : 0]}
                  strokeWidth="2"
                  strokeDasharray={dashes[n % 5]!.join(' ')}
                />
              </svg>
              {s.name} <b>{number(s.values[i], unit)}</b>
            </span>
          ))}
        </div>
      </figcaption>
      <div
        className="plot"
        ref={box}
        role="img"
        aria-label={`${title}: ${series.map(s => `${s.name} ${number(s.values[i], unit)}`).join(', ')}`}
      />
      <details>
        <summary>As a table</summary>
        <div className="table">
          <table>
            <thead>
              <tr>
                <th>Time</th>
                {series.map(s => (
                  <th key={s.name} className="num">
                    {s.name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map(row => (
                <tr key={row}>
                  <td>
                    {dateTime(times[row]! * 1000, 'date')}, {dateTime(times[row]! * 1000, 'time')}
                  </td>
                  {series.map(s => (
                    <td key={s.name} className="num">
                      {number(s.values[row], unit)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
        {events.length > 0 && (
          <ul className="plot-events">
            {events.slice(-20).map((e, i) => (
              <li key={i}>
                {dateTime(e.at * 1000)} {e.text}
              </li>
            ))}
          </ul>
        )}
      </details>
    </figure>
  )
}
