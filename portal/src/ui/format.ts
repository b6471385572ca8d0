// Numbers, sizes, times and texts, as every screen writes them.

// Preferences that formats depend on. app/appearance.ts sets them.
export const formats = { utc: false }

const digits = (n: number) => (Math.abs(n) >= 100 || Number.isInteger(n) ? 0 : Math.abs(n) >= 10 ? 1 : 2)
// Formatters are cached: creating one costs much more than using it, and tables use hundreds.
const numberFormats: Intl.NumberFormat[] = []
const timeFormats: Record<string, Intl.DateTimeFormat> = {}

function plainNumber(n: number): string {
  const d = digits(n)
  numberFormats[d] ??= new Intl.NumberFormat('en-GB', { maximumFractionDigits: d })
  return numberFormats[d].format(n)
}

const timeParts = {
  date: { day: 'numeric', month: 'short', year: 'numeric' },
  minute: { hour: '2-digit', minute: '2-digit' },
  second: { hour: '2-digit', minute: '2-digit', second: '2-digit' },
} as const

function timePart(t: Date, part: keyof typeof timeParts): string {
  const key = `${part} ${formats.utc}`
  timeFormats[key] ??= new Intl.DateTimeFormat('en-GB', {
    ...timeParts[part],
    timeZone: formats.utc ? 'UTC' : undefined,
  })
  return timeFormats[key].format(t)
}

// compareText orders texts as people do: node-2 before node-10.
export const compareText = new Intl.Collator('en', { numeric: true }).compare

export function bytes(n: number): string {
  if (n < 1000) return `${Math.round(n)} B`
  return n < 1e6 ? `${(n / 1e3).toFixed(1)} kB` : n < 1e9 ? `${(n / 1e6).toFixed(1)} MB` : `${(n / 1e9).toFixed(2)} GB`
}

const scales: [from: number, unit: string, size: number, rest: string, restSize: number][] = [
  [86400, 'd', 86400, 'h', 3600],
  [3600, 'h', 3600, 'min', 60],
  [60, 'min', 60, 's', 1],
]

// duration writes a length of time, given in seconds: "340 ms", "4.2 s", "3 h 20 min".
export function duration(s: number): string {
  if (s < 0.0995) return `${plainNumber(s * 1000)} ms`
  const scale = scales.find(([from]) => s >= from)
  if (!scale) return `${plainNumber(Math.round(s * 10) / 10)} s`
  const [, unit, size, rest, restSize] = scale
  const more = Math.floor((s % size) / restSize)
  return `${Math.floor(s / size)} ${unit}${more ? ` ${more} ${rest}` : ''}`
}

// number writes a value with its unit: '' for a count, 'bytes', 's', 'ms', '%', '/s' or any other.
export function number(v: number | null | undefined, unit = ''): string {
  if (v === null || v === undefined || Number.isNaN(v)) return '–'
  if (unit === 'bytes') return bytes(v)
  if (unit === 'bytes/s') return `${bytes(v)}/s`
  if (unit === 's') return duration(v)
  if (unit === 'ms') return duration(v / 1000)
  // A single request is not 0, and the mark at 0.025 of an axis is not 0.03.
  if (v > 0 && v < 0.1) return `${Number(v.toPrecision(2))} ${unit}`.trim()
  return unit ? `${plainNumber(v)} ${unit}` : plainNumber(v)
}

// count writes "1 node" or "3 nodes".
export const count = (n: number, what: string, many = `${what}s`) => `${plainNumber(n)} ${n === 1 ? what : many}`

const missing = (at: unknown) => !at || String(at).startsWith('0001')
export const timeOf = (at?: string | number | Date): Date | undefined => (missing(at) ? undefined : new Date(at!))

// dateTime writes "18 Dec 2026, 14:05", in UTC if that is chosen in Preferences.
export function dateTime(at: string | number | Date, only?: 'date' | 'time'): string {
  const t = new Date(at)
  if (Number.isNaN(t.getTime())) return '–'
  const date = () => timePart(t, 'date')
  const time = () => timePart(t, only ? 'second' : 'minute') + (formats.utc ? ' UTC' : '')
  return only === 'date' ? date() : only === 'time' ? time() : `${date()}, ${time()}`
}

export function ago(ms: number): string {
  const s = Math.round(Math.abs(ms) / 1000)
  const [n, unit] =
    s < 60
      ? [s, 's']
      : s < 3600
        ? [Math.round(s / 60), 'min']
        : s < 86400
          ? [Math.round(s / 3600), 'h']
          : [Math.round(s / 86400), s < 129600 ? 'day' : 'days']
  if (s < 3) return 'now'
  return ms < 0 ? `${n} ${unit} ago` : `in ${n} ${unit}`
}

// spaced writes a name of the API as words: NoPrimary is "No primary".
export const spaced = (name: string) =>
  name.replace(/([a-z])([A-Z])/g, (_, a: string, b: string) => `${a} ${b.toLowerCase()}`)

// shorten keeps the ends of an identifier.
export const shorten = (v: string) => (v.length <= 16 ? v : `${v.slice(0, 8)}…${v.slice(-4)}`)

// plain makes text from others safe to display: invisible characters are named.
export function plain(s: string): string {
  return s.replace(
    /(?![\t\n])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{DI}]/gu,
    c => `⟨U+${c.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}⟩`,
  )
}
