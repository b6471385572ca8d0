import { app, expect, test } from 'synod:test'
import { answerTo, ask, bank, closedRound, post, regulator, rules, submit, vote } from './testing/consortium'

const sample = (name: string) => ({ user: { id: `sample ${name}`, data: { role: 'sample', name } } })
const row = 'X,Energy,España,100'
const opening = { bank: 'B0', purpose: 'a yearly review' }

test('a sample round takes no real rows, and spends no budget', () => {
  vote('open_round', { ...rules, sample: true })
  expect(submit(bank('B0'), row).status).toBe(403)
  for (const name of ['B0', 'B1', 'B2']) expect(submit(sample(name), row).status).toBe(200)
  vote('close_round', { round: 'Q1' })
  expect(answerTo(sample('B0'), { by: ['sector'] }).groups).toHaveLength(3)
  expect(answerTo(bank('B0'), { by: ['country'] }).groups).toHaveLength(2)
  expect(post(bank('B0'), '/overview').json().budget).toEqual({ total: 0, spent: 0 })
  expect(post(regulator('Watch'), '/rounds/Q1/openings', opening).status).toBe(201)
  expect(post(regulator('Watch'), '/openings/1/rows').json().total).toBe('100.00')
})

test('a sample bank has no part in a real round, even with the name of a real bank', () => {
  const twin = sample('B0')
  vote('set_privacy_budget', { epsilon: 10 })
  closedRound({}, [row, row, row])
  vote('open_round', { ...rules, round: 'sample', sample: false })
  expect(submit(twin, row, 'sample').status).toBe(403)
  const { answer } = ask(bank('B0'), {}).json()
  for (const path of ['rows', 'preview', 'questions', 'answers', `answers/${answer}`, 'openings']) {
    expect(post(twin, `/rounds/Q1/${path}`, {}).status).toBe(403)
  }
  expect(post(regulator('Watch'), '/rounds/Q1/openings', opening).status).toBe(201)
  expect(app.post('/openings', { caller: twin, headers: { 'x-synod-consistency': 'linearizable' } }).json()).toEqual([])
  const { rounds, budget } = post(twin, '/overview').json()
  expect([rounds, budget.spent]).toEqual([[], 0])
})

test('no vote turns a real round into a sample', () => {
  expect(() => vote('open_round', { ...rules, sample: 'false' })).toThrow('sample must be true or false')
  vote('open_round', rules)
  expect(() => vote('open_round', { ...rules, sample: true })).toThrow('exists already')
})

test('a later sample round does not take the place of a real one on the page', () => {
  vote('open_round', rules)
  vote('open_round', { ...rules, round: 'sample', sample: true })
  expect(post(bank('B0'), '/overview').json().rounds[0].round).toBe('Q1')
})
