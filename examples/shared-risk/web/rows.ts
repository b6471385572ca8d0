// A bank's own rows, and the form that submits them.
import { el, fill, onSubmit, table } from 'kit/web'
import type { Rows, Submitted } from '../src/api'
import { attempt, button, count, csvButton, heading, inRound, money, post, type Session } from './session'

/** As in src/files/exposures.ts. The page refuses a larger file before it reads it. */
const bytesMax = 512 << 10
const firstRows = 20

export function rowsPart(s: Session): HTMLElement {
  const shown = el('div')
  const load = async () => {
    const submitted = s.round.banks.some(bank => bank.toLowerCase() === s.overview.you.name.toLowerCase())
    if (submitted) await showRows(s, shown, inRound(s, '/rows'))
    else fill(shown, el('p', { class: 'muted' }, 'Your bank has submitted no file in this round.'))
  }
  attempt(shown, load)
  return el('section', { id: 'rows' }, el('h2', {}, 'Your rows'), s.round.state === 'open' && form(s, load), shown)
}

function form(s: Session, load: () => Promise<void>): HTMLElement {
  const columns = ['counterparty', ...Object.keys(s.round.columns), 'amount'].join(', ')
  const mark = el(
    'select',
    { name: 'mark' },
    el('option', { value: '' }, 'Find it in the file'),
    el('option', { value: '&decimal=point' }, 'Point: 1,234.56'),
    el('option', { value: '&decimal=comma' }, 'Comma: 1.234,56'),
  )
  const encoding = el(
    'select',
    { name: 'encoding' },
    el('option', { value: 'utf-8' }, 'UTF-8'),
    el('option', { value: 'windows-1252' }, 'Windows-1252 (Excel)'),
  )
  const made = el(
    'form',
    {},
    el('p', { class: 'muted' }, `CSV or JSON with these columns: ${columns}. A new file replaces the earlier one.`),
    el(
      'div',
      { class: 'row' },
      el('label', {}, 'File', el('input', { type: 'file', name: 'file', required: true })),
      el('label', {}, 'Encoding', encoding),
      el('label', {}, 'Decimal mark', mark),
      el('button', {}, 'Submit file'),
    ),
  )
  onSubmit(made, async data => {
    const file = data.get('file') as File
    if (file.size > bytesMax) throw new Error(`The file is too large: it can have ${bytesMax >> 10} KiB at most.`)
    const path = inRound(s, `/file?encoding=${data.get('encoding')}${data.get('mark')}`)
    const done = (await post(s.who, path, await file.arrayBuffer())).json<Submitted>()
    await s.refresh()
    await load()
    return [`Stored ${count(done.rows, 'row')}.`, ...done.notes].join('\n')
  })
  return made
}

/** Shows the rows that `path` answers with. */
export async function showRows(s: Session, place: Element, path: string): Promise<void> {
  const { bank, round, total, rows } = (await post(s.who, path)).json<Rows>()
  const { columns, currency } = s.overview.rounds.find(one => one.round === round) ?? s.round
  const names = ['counterparty', ...Object.keys(columns)]
  const draw = (most: number): void =>
    fill(
      place,
      table(
        `${bank}, ${round}: ${count(rows.length, 'row')}, ${money(total)} ${currency}`,
        [...names.map(heading), `Amount (${currency})`],
        rows
          .slice(0, most)
          .map(row => [...names.map(name => row[name]), el('td', { class: 'num' }, money(row.amount))]),
      ),
      rows.length > most &&
        el(
          'p',
          {},
          button('Show all rows', () => draw(rows.length)),
        ),
      csvButton(s.who, path, `rows-${round}.csv`),
    )
  draw(firstRows)
}
