// Questions about all banks, and their answers.
import { el, fill, onSubmit, table } from 'kit/web'
import type { Answer, Asked, Preview, Question } from '../src/api'
import { attempt, button, count, csvButton, heading, inRound, number, post, type Session } from './session'

export function aggregatesPart(s: Session): HTMLElement {
  const section = el('section', { id: 'aggregates' }, el('h2', {}, 'All banks together'))
  if (s.round.state === 'open') {
    section.append(el('p', { class: 'muted' }, 'You can ask questions when the members have closed the round.'))
    return section
  }
  const [shown, earlier] = [el('div'), el('div')]
  const showAnswer = async (id: string) => {
    const path = inRound(s, `/answers/${id}`)
    const answer = (await post(s.who, path)).json<Answer>()
    fill(shown, ...answerView(s, answer), csvButton(s.who, path, `answer-${s.round.round}.csv`))
  }
  const list = async () => {
    const all = (await post(s.who, inRound(s, '/answers'))).json<Pick<Answer, 'answer' | 'question' | 'asked_by'>[]>()
    const rows = all.map(({ answer, question, asked_by }) => [
      describe(question),
      asked_by,
      button('Show', () => attempt(shown, () => showAnswer(answer))),
    ])
    fill(
      earlier,
      rows.length > 0 && table('Answered questions, free for all', ['Question', 'Asked by', 'Answer'], rows),
    )
  }
  const form = questionForm(s, async question => {
    const asked = (await post(s.who, inRound(s, '/questions'), question)).json<Asked>()
    await Promise.all([showAnswer(asked.answer), list(), s.refresh()])
    return asked.repeated ? 'This question was asked before. The answer is the same, and costs nothing.' : undefined
  })
  attempt(earlier, list)
  section.append(form, shown, earlier)
  return section
}

function questionForm(s: Session, ask: (question: Question) => Promise<string | undefined>): HTMLElement {
  const columns = Object.entries(s.round.columns)
  const box = (name: string, value: string, text: string, checked: boolean) =>
    el('label', {}, el('input', { type: 'checkbox', name, value, checked }), text)
  const choices = (legend: string, boxes: Node[]) =>
    el('fieldset', {}, el('legend', {}, legend), el('div', { class: 'choices' }, ...boxes))
  const price = el('div', { 'aria-live': 'polite' })
  const form = el(
    'form',
    {},
    choices(
      'Sum by',
      columns.map(([name], i) => box('by', name, heading(name), i === 0)),
    ),
    el(
      'details',
      {},
      el('summary', {}, 'Only some values'),
      ...columns.map(([name, values]) =>
        choices(
          heading(name),
          values.map(v => box(`where ${name}`, v, v, true)),
        ),
      ),
    ),
    price,
    el('button', {}, 'Ask'),
  )
  const question = (): Question => {
    const data = new FormData(form)
    const where = columns.map(([name]) => [name, data.getAll(`where ${name}`)])
    return { by: data.getAll('by') as string[], where: Object.fromEntries(where) }
  }
  const showPrice = () => {
    const text = el('p', { class: 'muted' }, 'Finding the price…')
    fill(price, text)
    return attempt(text, async () => {
      text.textContent = priceOf(s, (await post(s.who, inRound(s, '/preview'), question())).json<Preview>())
    })
  }
  form.addEventListener('change', showPrice)
  showPrice()
  onSubmit(form, () => ask(question()).finally(showPrice))
  return form
}

function priceOf({ round }: Session, { repeated, epsilon, groups, threshold, margin }: Preview): string {
  if (repeated) return 'This question has an answer, which is free.'
  // Together the banks count for this much at most, if they are spread evenly.
  const even = (round.banks.length * Math.min(groups, round.groups_per_bank)) / groups
  return (
    `This question costs ${round.sample ? 'nothing' : epsilon} of the budget, and has ${count(groups, 'group')}. ` +
    `Amounts will be within about ±${number(margin)} ${round.currency}. ` +
    `A group needs about ${threshold} banks to be shown.${even < threshold ? ' Most groups will be withheld.' : ''}`
  )
}

function describe({ by, where }: Question): string {
  const only = Object.entries(where).map(([name, values]) => `${name} is ${values.join(' or ')}`)
  return `${by.length > 0 ? `Sum by ${by.join(' and ')}` : 'Total'}${only.length > 0 ? `, where ${only.join(' and ')}` : ''}`
}

function answerView({ round }: Session, { question, groups, margin }: Answer): Node[] {
  const end = Math.max(...groups.map(({ amount }) => amount ?? 0)) + margin
  const span = (kind: string, from: number, to: number) => {
    const part = el('span', { class: kind })
    Object.assign(part.style, { left: `${(100 * from) / end}%`, right: `${100 - (100 * to) / end}%` })
    return part
  }
  const bar = (amount: number) =>
    el(
      'div',
      {
        class: 'bar',
        role: 'img',
        'aria-label': `${number(Math.max(0, amount - margin))} to ${number(amount + margin)}`,
      },
      span('amount', 0, amount),
      span('range', Math.max(0, amount - margin), amount + margin),
    )
  const rows = groups.map(({ group, amount }) => [
    ...group,
    el('td', { class: 'num' }, amount === null ? el('span', { class: 'badge' }, 'withheld') : number(amount)),
    el('td', { class: 'chart' }, amount !== null && bar(amount)),
  ])
  return [
    table(describe(question), [...question.by.map(heading), `Amount (${round.currency})`, 'Likely range'], rows),
    el(
      'p',
      { class: 'muted' },
      `Each amount has random noise: less than ${number(margin)} ${round.currency} in 19 of 20 cases. ` +
        `One bank adds at most ${number(round.cap_per_bank)} ${round.currency}. A withheld group may have too few banks.`,
    ),
  ]
}
