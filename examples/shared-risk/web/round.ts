// The round, the rules that the members voted for, and the budget.
import { el } from 'kit/web'
import { count, heading, number, type Session } from './session'

const facts = (pairs: [string, ...(Node | string)[]][]) =>
  el('dl', {}, ...pairs.flatMap(([term, ...value]) => [el('dt', {}, term), el('dd', {}, ...value)]))

export function roundPart({ overview, round }: Session, choose: (name: string) => unknown): Node[] {
  const options = overview.rounds.map(one => el('option', { selected: one.round === round.round }, one.round))
  const select: HTMLSelectElement = el('select', { id: 'round', onchange: () => choose(select.value) }, ...options)
  const { spent, total } = overview.budget
  const meter = el('meter', { max: total || 1, value: total ? spent : 1, 'aria-label': 'Spent part of the budget' })
  const none = round.sample ? 'not needed in a sample round' : 'none yet: the members set it with set_privacy_budget'
  const budget = total || spent ? [meter, `${spent} of ${total} spent, in all rounds`] : [none]
  const open = round.state === 'open'
  return [
    el('h2', {}, `Round ${round.round} `, el('span', { class: `badge ${open ? 'ok' : ''}` }, round.state)),
    el('label', { hidden: options.length === 1 }, 'Round', select),
    facts([
      ['Files', `from ${count(round.banks.length, round.sample ? 'invented sample bank' : 'bank')}`],
      ['Privacy budget', ...budget],
      ['A new question', `costs ${round.sample ? 'nothing' : round.epsilon_per_question} of the budget`],
      ['Questions left', `${round.questions_left} for your party`],
    ]),
    el(
      'details',
      {},
      el('summary', {}, 'Rules that the members voted for'),
      facts([
        ['Cap', `one bank adds at most ${number(round.cap_per_bank)} ${round.currency} to an answer`],
        ['Minimum group size', count(round.minimum_banks, 'bank')],
        ['Groups per bank', `a bank counts fully in up to ${count(round.groups_per_bank, 'group')} of an answer`],
        ...Object.entries(round.columns).map(([name, values]): [string, string] => [heading(name), values.join(', ')]),
      ]),
    ),
  ]
}
