// What a proposal does, in one line. The server and the command line have the same sentences; the
// file testdata/titles.json tests both.
import sentences from '../../internal/member/propdiff/titles.json'
import { parsePEMCertificate } from './crypto/x509'
import { fields, own, requiredOf, type Description, type Descriptions } from './descriptions'
import type { Action } from './intents'
import { isOperator } from './operator'
import { plain } from './ui/format'

const VALUE_MAX = 60 // characters

// titleOf names the actions of a proposal. names has the names of members and users by ID.
export function titleOf(actions: Action[], names: Record<string, string> = {}, described?: Descriptions): string {
  if (!actions.length) return 'Unreadable proposal'
  const title = sentenceOf(
    actions.reduce((first, a) => (weight(a, described) > weight(first, described) ? a : first)),
    names,
    described,
  )
  const more = actions.length - 1
  return more ? `${title}, and ${more} more change${more === 1 ? '' : 's'}` : title
}

// weights are the actions that a title names first, the weightiest last. Otherwise a harmless action
// could hide them.
const weights = [
  'set_recovery_threshold',
  'set_member',
  'remove_member',
  'remove_js_app',
  'set_js_app',
  'set_retention',
  'set_constitution',
]

function weight({ name, args }: Action, described?: Descriptions): number {
  if (name === 'set_retention' && !deletedBy(args)) return -1
  if (isKnown(name)) return weights.includes(name) ? weights.indexOf(name) + 1 : -1
  return described?.has(name) ? 0 : weights.length // a friendly title must not hide one of those
}

// isKnown reports whether there is a sentence for an action.
export const isKnown = (name: unknown) => typeof name === 'string' && Object.hasOwn(sentences, name)

export function sentenceOf(a: Action, names: Record<string, string> = {}, described?: Descriptions): string {
  if (!isKnown(a.name)) return ownSentence(a, described?.get(a.name))
  const replaces = own(a.args, 'replaces')
  const passesId = a.name === 'set_user' && typeof replaces === 'string' && replaces !== ''
  const sentence = passesId
    ? 'Give user {replaces} the certificate of {cert}'
    : (sentences as Record<string, string>)[a.name]!
  const pattern = sentence.replace(/\{([a-z_]+)\?(\w+):(\w+)\}/g, (_, name: string, yes: string, no: string) =>
    own(a.args, name) === false ? no : yes,
  )
  return pattern.replace(/\{([a-z_]+)\}/g, (_, name: string) => {
    const value = own(a.args, name)
    if (name === 'cert') {
      const known = nameOf(own(a.args, 'member_data') ?? own(a.args, 'user_data'), String(value))
      return known ? shown(known, {}) : 'without a name'
    }
    if (name === 'retention') {
      const deleted = deletedBy(a.args)
      return deleted ? `delete for good the transactions ${deleted}` : 'delete no more transactions'
    }
    if (name === 'bundle') {
      const methods = Object.values(fields(own(own(value, 'metadata'), 'endpoints')))
      const n = methods.reduce<number>((sum, m) => sum + Object.keys(fields(m)).length, 0)
      return `${n} endpoint${n === 1 ? '' : 's'}`
    }
    // The names are the server's word: for other values, it could make 1 read as 3.
    return shown(value, name === 'member_id' || name === 'user_id' ? names : {})
  })
}

// deletedBy says which transactions the arguments of set_retention delete. It is empty if they delete none.
function deletedBy(args: unknown): string {
  const number = (name: string) => {
    const value = own(args, name)
    return typeof value === 'number' && value >= 1 && value <= Number.MAX_SAFE_INTEGER ? Math.floor(value) : 0
  }
  const upTo = number('up_to')
  const seconds = number('period_seconds')
  return [upTo && `up to ${upTo}`, seconds && `older than ${periodOf(seconds)}`].filter(Boolean).join(', and those ')
}

const counted = (n: number, unit: string) => `${n} ${unit}${n === 1 ? '' : 's'}`

// periodOf adds the years from a year on. Whole years have as many leap days as they can have.
function periodOf(seconds: number): string {
  const years = Math.floor(seconds / (365 * 86400))
  if (years < 1) return exactPeriod(seconds)
  if (seconds === (years * 365 + Math.ceil(years / 4)) * 86400)
    return `${exactPeriod(seconds)} (${counted(years, 'year')})`
  const tenths = Math.round(seconds / ((36525 * 86400) / 1000))
  return `${exactPeriod(seconds)} (about ${(tenths / 10).toFixed(1)} years)`
}

// exactPeriod uses the largest unit that is exact.
function exactPeriod(seconds: number): string {
  if (seconds % 86400 === 0) return counted(seconds / 86400, 'day')
  if (seconds % 3600 === 0) return counted(seconds / 3600, 'hour')
  return counted(seconds, 'second')
}

// ownSentence is for an action that is not built in: its title, its first required argument, and its real name.
function ownSentence(a: Action, description?: Description): string {
  if (!description) return `Unknown action ${shown(typeof a.name === 'string' ? a.name : '', {})}`
  const [first] = requiredOf(description)
  const value = shown(first === undefined ? undefined : own(a.args, first), {})
  return `${visible(description.title)}${value && value !== '?' ? `: ${value}` : ''} (${a.name})`
}

// nameOf returns the name of a member or user: the one in its data, or else in its certificate.
export function nameOf(data: unknown, certificate: string): string {
  for (const key of ['identifier', 'name', 'owner']) {
    const name = own(data, key)
    if (typeof name === 'string' && name) return name
  }
  if (isOperator({ memberData: data })) return 'operator'
  try {
    return /(?:^|, ?)CN=([^,]*)/.exec(parsePEMCertificate(certificate).subject)?.[1] ?? ''
  } catch {
    return ''
  }
}

// shown returns an argument as a part of a title.
export function shown(v: unknown, names: Record<string, string>): string {
  if (typeof v !== 'string' && typeof v !== 'number' && typeof v !== 'boolean') return '?'
  const text = String(v)
  if (Object.hasOwn(names, text) && names[text]) return shown(names[text], {})
  if (/^[0-9a-f]{64,128}$/.test(text)) return `${text.slice(0, 8)}…${text.slice(-4)}`
  return lineOf(text)
}

// lineOf makes one short line of a text of others. It is empty for what is no text.
export function lineOf(text: unknown, most = VALUE_MAX): string {
  if (typeof text !== 'string') return ''
  const runes = [...text.slice(0, 2 * most + 1)]
  return visible(runes.length > most ? `${runes.slice(0, most).join('')}…` : text)
}

// visible replaces control characters and invisible characters by their code points.
const visible = (s: string) => plain(s).replaceAll('\t', '⟨U+0009⟩').replaceAll('\n', '⟨U+000A⟩')
