// Time zones by name. Every bundle knows which names are valid, and synod:timezones adds their offsets.
import names from 'cldr-bcp47/bcp47/timezone.json'

// A Clock has the seconds ahead of UTC, and the short name in en-US, or '' if that is made from the offset.
export type Clock = [offset: number, name: string]
export type ClockAt = (milliseconds: number) => Clock

export interface Zone {
  id: string
  // This is undefined if the bundle lacks the zone's offsets.
  clockAt?: ClockAt
}

const utc: Zone = { id: 'UTC', clockAt: () => [0, 'UTC'] }
const lowerCaseNames = names.toLowerCase()
const known = new Map<string, Zone>()
// ICU accepts these ambiguous names from Java. They are not IANA's.
const javaName = /^((A[CEGRS]|B[ES]|C[ANST]|E[AC]|I[ES]|JS|MI|N[ES]|P[LNRS]|SS|VS)T$|SystemV\/)/i

let historyOf: ((name: string, id: string) => ClockAt) | undefined

export function provideHistories(provider: (name: string, id: string) => ClockAt): void {
  historyOf = provider
}

export function lacksZone({ id }: Zone): RangeError {
  const advice = javaName.test(id) ? `use IANA's name, such as "Europe/Berlin", and add` : 'add'
  return new RangeError(
    `a node lacks the time zone ${id}: ${advice} import "synod:timezones" to the application. Other locales need @formatjs/intl-datetimeformat`,
  )
}

function fixedZone(name: string): Zone | undefined {
  const match = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?$/.exec(name)
  if (!match) return undefined
  const [, sign, hours, minutes = '00'] = match
  const offset = Number(sign + hours) * 3600 + Number(sign + minutes) * 60
  return { id: `${offset < 0 ? '-' : '+'}${hours}:${minutes}`, clockAt: () => [offset, ''] }
}

function namedZone(name: string): Zone {
  if (javaName.test(name)) return { id: name }
  const at = /^[\w/+-]+$/.test(name) ? lowerCaseNames.indexOf(` ${name.toLowerCase()} `) : -1
  if (at < 0) throw new RangeError(`Invalid time zone specified: ${name}`)
  const first = names.lastIndexOf(',', at) + 2
  const id = names.slice(first, names.indexOf(' ', first))
  if (id === 'Etc/UTC' || id === 'Etc/GMT') return utc
  const inProperCase = names.slice(at + 1, at + 1 + name.length)
  return { id, clockAt: historyOf?.(inProperCase, id) }
}

export function zoneOf(option: unknown): Zone {
  if (option === undefined || option === 'UTC') return utc
  const name = `${option}`
  const zone = known.get(name) ?? fixedZone(name) ?? namedZone(name)
  known.set(name, zone)
  return zone
}
