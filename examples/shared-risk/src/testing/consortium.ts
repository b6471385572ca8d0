// What the tests share: rules, parties, and votes that run the constitution's real actions.
import { app } from 'synod:test'
import type { Answer, Rules } from '../api'
import { actions } from './actions'
import '../../constitution/rounds.js'

export const rules: Rules = {
  round: 'Q1',
  currency: 'EUR',
  columns: { sector: ['Energy', 'Real estate', 'Shipping'], country: ['España', 'Österreich'] },
  cap_per_bank: 1000,
  groups_per_bank: 3,
  minimum_banks: 3,
  epsilon_per_question: 1,
  questions_per_party: 5,
}

export function vote(name: string, args: unknown): void {
  const action = actions.get(name)
  if (!action) throw new Error(`no action ${name}`)
  action.check(args)
  action.run(args)
}

export const bank = (name: string, id = name) => ({ user: { id, data: { role: 'bank', name } } })
export const regulator = (name: string) => ({ user: { id: name, data: { role: 'regulator', name } } })

type Who = { user: { id: string; data?: unknown } }

export const post = (caller: Who, path: string, body?: unknown) => app.post(path, { caller, body })

export const header = 'counterparty,sector,country,amount\n'

export const submit = (who: Who, lines: string, round = 'Q1') => post(who, `/rounds/${round}/file`, header + lines)

/** Opens a round, submits a file for each bank B0, B1 …, and closes the round. */
export function closedRound(changes: Partial<Rules>, files: string[]): void {
  const { round } = { ...rules, ...changes }
  vote('open_round', { ...rules, ...changes })
  for (const [i, lines] of files.entries()) {
    const answer = submit(bank(`B${i}`), lines, round)
    if (answer.status !== 200) throw new Error(answer.text())
  }
  vote('close_round', { round })
}

export const ask = (who: Who, question: unknown, round = 'Q1') => post(who, `/rounds/${round}/questions`, question)

export function answerTo(who: Who, question: unknown, round = 'Q1'): Answer {
  return post(who, `/rounds/${round}/answers/${ask(who, question, round).json().answer}`).json()
}
