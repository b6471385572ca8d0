// Openings: a regulator makes them, and the bank sees them.
import { el, fill, onSubmit, table } from 'kit/web'
import type { Opening } from '../src/api'
import { showRows } from './rows'
import { attempt, button, inRound, post, type Session } from './session'

export function openingsPart(s: Session): HTMLElement {
  const regulator = s.overview.you.role === 'regulator'
  const [shown, listed] = [el('div'), el('div')]
  const show = (opening: Opening) => showRows(s, shown, `/openings/${opening.opening}/rows`)
  const list = async (newer: Opening[] = []): Promise<void> => {
    const path = newer.length > 0 ? `/openings?before=${newer[newer.length - 1].opening}` : '/openings'
    const answer = await post(s.who, path, undefined, { 'x-synod-consistency': 'linearizable' })
    const all = [...newer, ...answer.json<Opening[]>()]
    const older = (all.at(-1)?.opening ?? 1) - 1
    const rows = all.map(one => [
      `${one.time.slice(0, 16).replace('T', ' ')} UTC`,
      regulator ? one.bank : one.regulator,
      `${one.round}, file ${one.version}`,
      one.purpose,
      ...(regulator ? [button('Show', () => attempt(shown, () => show(one)))] : []),
    ])
    const headings = regulator ? ['When', 'Bank', 'What', 'Purpose', 'Rows'] : ['When', 'Regulator', 'What', 'Purpose']
    const none = regulator ? 'You have opened no rows.' : 'No regulator has opened your rows.'
    fill(
      listed,
      rows.length > 0 ? table('Openings in all rounds', headings, rows) : el('p', { class: 'muted' }, none),
      older > 0 && button(`Show older openings (${older})`, () => attempt(listed, () => list(all))),
    )
  }
  attempt(listed, list)
  return el(
    'section',
    { id: 'openings' },
    el('h2', {}, regulator ? "Open a bank's rows" : 'Who opened your rows'),
    regulator && form(s, opening => Promise.all([show(opening), list()])),
    shown,
    listed,
  )
}

function form(s: Session, opened: (opening: Opening) => Promise<unknown>): HTMLElement {
  if (s.round.banks.length === 0) return el('p', { class: 'muted' }, 'No bank has submitted a file in this round.')
  const banks = s.round.banks.map(bank => el('option', { value: bank }, bank))
  const made = el(
    'form',
    {},
    el(
      'label',
      {},
      'Bank',
      el('select', { name: 'bank', required: true }, el('option', { value: '' }, 'Choose…'), ...banks),
    ),
    el('label', {}, 'Purpose', el('input', { name: 'purpose', required: true, minlength: 10, maxlength: 500 })),
    el(
      'p',
      { class: 'muted' },
      'The bank will see your name, the time and the purpose. You cannot remove this record.',
    ),
    el('button', {}, 'Record and open'),
  )
  onSubmit(made, async data => {
    await opened((await post(s.who, inRound(s, '/openings'), Object.fromEntries(data))).json<Opening>())
  })
  return made
}
