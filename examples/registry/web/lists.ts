// The entries, page by page, and the rules.
import { byId, el, table } from 'kit/web'
import type { EntryPage, Rules } from '../src/formats/responses'
import { button, entries, foreign, time, view } from './parts'
import { read } from './service'

const PAGE_SIZE = 10

/** `trail` has the positions of the pages that lead to this one. */
export const showEntries = view(byId('entries'), async (subject: string, trail: number[] = []) => {
  const query = new URLSearchParams({ subject, limit: `${PAGE_SIZE}` })
  if (trail.length > 0) query.set('before', `${trail.at(-1)}`)
  const { total, entries: found, next } = await read<EntryPage>(`/log?${query}`)
  if (total === 0) return [el('p', {}, subject ? 'No entry has exactly this subject.' : 'The register is empty.')]
  const rows = found.map(entry => [
    el('a', { href: `#entry-${entry.index}`, 'aria-label': `Entry ${entry.index}` }, entry.index),
    foreign(entry.subject),
    foreign(entry.issuerName),
    entry.committed ? time(entry.registeredAt) : el('span', { class: 'badge warn' }, 'not committed yet'),
  ])
  const turn = (text: string, to: number[]): HTMLElement =>
    button(text, async () => {
      await showEntries(subject, to)
      byId('entries').querySelector<HTMLElement>('[role=region]')?.focus()
    })
  return [
    table(`${entries(total)}, newest first`, ['Entry', 'Subject', 'Issuer', 'Registered'], rows),
    el(
      'div',
      { class: 'row' },
      trail.length > 0 && turn('Newer', trail.slice(0, -1)),
      next !== undefined && turn('Older', [...trail, next]),
    ),
  ]
})

const patterns = (list: string[]) =>
  list.includes('*') ? 'any' : el('div', {}, ...list.map(pattern => el('div', {}, foreign(pattern))))

export const showRules = view(byId('rules'), async () => {
  const { issuers, algorithms, limits } = await read<Rules>('/rules')
  const rows = issuers
    .sort((a, b) => a.name.localeCompare(b.name))
    .map(rule => [
      el('details', {}, el('summary', {}, foreign(rule.name)), el('bdi', {}, rule.issuer)),
      patterns(rule.subjects),
      patterns(rule.contentTypes),
      rule.vote,
    ])
  return [
    rows.length > 0
      ? table('Issuers that members have admitted', ['Issuer', 'Subjects', 'Content types', 'Since transaction'], rows)
      : el('p', {}, 'Nobody yet. Members admit an issuer with the action ', el('code', {}, 'set_registry_issuer'), '.'),
    el(
      'p',
      { class: 'muted' },
      `A statement has at most ${limits.statementBytes / 1024} KiB, and is signed with one of ${algorithms.join(', ')}.`,
    ),
  ]
})
