// Questions, in one spelling. Two questions that put the same cells into the same groups are
// equal here. So the second gets the first one's answer, and no new noise to average.
import { badRequest } from 'kit/app'
import type { Question, Rules } from '../api'
import { cellCount, valuesOf } from '../cells'
import { fold, listed } from '../names'

export const groupsMax = 200

export function readQuestion(rules: Rules, body: unknown): Question {
  if (!isObject(body) || Object.keys(body).some(key => key !== 'by' && key !== 'where')) {
    throw badRequest('A question has only "by" and "where", such as {"by": ["sector"], "where": {"rating": ["A"]}}.')
  }
  const names = Object.keys(rules.columns)
  const column = (name: string) => among(names, name, 'A column of the question')
  const split = texts(body.by ?? [], '"by"').map(column)
  const filters = body.where ?? {}
  if (!isObject(filters)) throw badRequest('"where" must be an object: each column has the list of its values.')

  const chosen = new Map(Object.entries(rules.columns))
  for (const [spelled, given] of Object.entries(filters)) {
    const name = column(spelled)
    const wanted = texts(given, `"where" of ${name}`).map(v => among(rules.columns[name], v, `A value of ${name}`))
    const left = (chosen.get(name) as string[]).filter(value => wanted.includes(value))
    if (left.length === 0) throw badRequest(`The question leaves no value of ${name}: choose at least one.`)
    chosen.set(name, left)
  }

  const question: Question = { by: [], where: {} }
  let groups = 1
  for (const [name, values] of chosen) {
    if (values.length < rules.columns[name].length) question.where[name] = values
    if (values.length > 1 && split.includes(name)) {
      question.by.push(name)
      groups *= values.length
    }
  }
  if (groups > groupsMax) {
    throw badRequest(`The question has ${groups} groups. The maximum is ${groupsMax}: use fewer columns or values.`)
  }
  return question
}

export interface Groups {
  /** For each group, its values in the columns of `by`. */
  labels: string[][]
  /** For each group, its cells. No cell is in two groups. */
  cells: number[][]
}

export function groupsOf(rules: Rules, question: Question): Groups {
  const filters = Object.entries(question.where)
  const found = new Map<string, number[]>()
  for (let cell = 0, count = cellCount(rules); cell < count; cell++) {
    const values = valuesOf(rules, cell)
    if (!filters.every(([name, wanted]) => wanted.includes(values[name]))) continue
    const label = JSON.stringify(question.by.map(name => values[name]))
    if (!found.has(label)) found.set(label, [])
    found.get(label)?.push(cell)
  }
  return { labels: [...found.keys()].map(label => JSON.parse(label)), cells: [...found.values()] }
}

function among(known: string[], spelled: string, what: string): string {
  const wanted = fold(spelled)
  const found = known.find(name => name === spelled) ?? known.find(name => fold(name) === wanted)
  if (found === undefined) throw badRequest(`${what} is not in the rules. They have: ${listed(known)}.`)
  return found
}

function texts(value: unknown, what: string): string[] {
  const list = Array.isArray(value) ? value : [value]
  if (!list.every(item => typeof item === 'string')) throw badRequest(`${what} must be a text or a list of texts.`)
  return list
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
