import { ccf } from '@microsoft/ccf-app/global'
import { expect, test } from 'synod:test'
import { answer } from './questions'
import { answerTo, ask, bank, closedRound, post, regulator, rules, submit, vote } from './testing/consortium'

const b0 = bank('B0')
const some = (count: number) => Array(count).fill('X,Energy,España,100\nY,Real estate,Österreich,200')
const spent = () => post(b0, '/overview').json().budget.spent
const code = (answer: { json(): { error?: { code: string } } }) => answer.json().error?.code

test('answers have the sums of the capped banks, and withhold small groups', () => {
  // With this epsilon the noise has a scale of 2 EUR, and of 0.006 banks.
  vote('set_privacy_budget', { epsilon: 1000 })
  closedRound({ epsilon_per_question: 1000 }, [...some(3), 'Z,Energy,España,9000\nZ,Shipping,España,1000'])
  const { groups } = answerTo(regulator('Watch'), { by: ['sector'] })
  expect(groups.map(({ group }) => group)).toEqual([['Energy'], ['Real estate'], ['Shipping']])
  expect(Math.abs((groups[0].amount as number) - (300 + 900))).toBeLessThan(60)
  expect(groups[2].amount).toBeNull()
})

test('a question in any spelling, from any party, gets the same answer for free', () => {
  vote('set_privacy_budget', { epsilon: 1000 })
  closedRound({ epsilon_per_question: 100, cap_per_bank: 1e9 }, Array(5).fill('X,Energy,España,900000000'))
  const same = (first: unknown, ...others: unknown[]) => {
    const expected = answerTo(b0, first)
    expect(expected.groups[0].amount).toBeGreaterThan(0)
    for (const other of others) expect(answerTo(bank('B1'), other)).toEqual(expected)
  }
  same(
    { by: ['sector', 'country'] },
    { by: ['Country', ' SECTOR ', 'country'], where: {} },
    { by: ['country', 'sector'], where: { country: ['O\u0308sterreich', 'espana'] } },
  )
  same(
    { where: { sector: 'Energy' } },
    { by: 'sector', where: { sector: ['energy', 'Energy'] } },
    { where: { sector: ['Energy', 'Shipping'], Sector: ['Energy', 'real_estate'] } },
  )
  expect(spent()).toBe(200)
})

test('each new answer has new noise', () => {
  vote('set_privacy_budget', { epsilon: 1000 })
  const amounts = ['Q1', 'Q2', 'Q3'].map(round => {
    closedRound(
      { round, epsilon_per_question: 100, cap_per_bank: 1e12 },
      Array(5).fill('X,Energy,España,1000000000000'),
    )
    return answerTo(b0, {}, round).groups[0].amount
  })
  expect(new Set(amounts).size).toBe(3)
})

test('one budget holds for all parties and rounds, and only a vote raises it', () => {
  vote('set_privacy_budget', { epsilon: 0.3 })
  closedRound({ epsilon_per_question: 0.1 }, some(3))
  expect(ask(b0, {}).status).toBe(201)
  expect(ask(bank('B1'), { by: ['sector'] }).status).toBe(201)
  expect(ask(regulator('Watch'), { by: ['country'] }).status).toBe(201)
  expect(code(ask(bank('New'), { by: ['sector', 'country'] }))).toBe('BudgetSpent')
  expect(ask(b0, { by: ['sector'] }).json().repeated).toBe(true)

  closedRound({ round: 'Q2', epsilon_per_question: 0.1 }, some(3))
  vote('set_privacy_budget', { epsilon: 0 })
  vote('set_privacy_budget', { epsilon: 0.3 })
  expect(code(ask(b0, {}, 'Q2'))).toBe('BudgetSpent')
  vote('set_privacy_budget', { epsilon: 0.4 })
  expect(ask(b0, {}, 'Q2').status).toBe(201)
  expect(spent()).toBe(0.4)
})

test('one party cannot spend the budget alone, not even with a second key', () => {
  vote('set_privacy_budget', { epsilon: 10 })
  closedRound({ questions_per_party: 1 }, some(3))
  ask(b0, {})
  expect(code(ask(bank('b0', 'second key'), { by: ['sector'] }))).toBe('NoQuestionsLeft')
  expect(ask(bank('B1'), { by: ['sector'] }).status).toBe(201)
  expect(spent()).toBe(2)
})

test('there is no answer while data can change, or from too few banks', () => {
  vote('set_privacy_budget', { epsilon: 10 })
  vote('open_round', rules)
  for (const name of ['B0', 'B1']) submit(bank(name), some(1)[0])
  expect(ask(b0, {}).json().error.message).toContain('is open')
  vote('close_round', { round: 'Q1' })
  expect(ask(b0, {}).json().error.message).toContain('Too few banks')
  expect(spent()).toBe(0)
})

test('a preview and a wrong question cost nothing', () => {
  vote('set_privacy_budget', { epsilon: 10 })
  closedRound({}, some(3))
  const wrong = [[], 'x', { by: [1] }, { by: ['counterparty'] }, { by: ['constructor'] }, { salt: 1 }, { where: [] }]
  for (const question of [...wrong, { where: { sector: [] } }, { where: { sector: ['Mining'] } }]) {
    expect(ask(b0, question).status).toBe(400)
  }
  expect(ask(b0, { by: Array(3000).fill('sector') }).status).toBe(413)
  expect(post(b0, '/rounds/Q1/preview', { by: ['Sector'] }).json()).toEqual({
    question: { by: ['sector'], where: {} },
    groups: 3,
    repeated: false,
    epsilon: 1,
    margin: 5992, // 1000 / 0.5 * ln 20
    threshold: 58, // 2 + 3 / 0.5 * ln 10000
  })
  expect(spent()).toBe(0)
})

test('no answer leaves before its payment is committed', () => {
  vote('set_privacy_budget', { epsilon: 10 })
  closedRound({}, some(3))
  const asked = ask(b0, {}).json()
  expect(Object.keys(asked)).toEqual(['answer', 'repeated'])
  const request = { caller: { policy: 'user_cert', ...b0.user }, params: { round: 'Q1', answer: asked.answer } }
  const { view, seqno } = ccf.consensus.getLastCommittedTxId()
  expect(JSON.stringify(answer(request as never))).toContain('"groups"')
  ccf.consensus.getLastCommittedTxId = () => ({ view, seqno: seqno - 1 })
  expect(JSON.stringify(answer(request as never))).toMatch(/^\{"statusCode":409.*NotCommitted/)
})

test('an answer as CSV', () => {
  vote('set_privacy_budget', { epsilon: 1000 })
  closedRound({ epsilon_per_question: 1000 }, Array(4).fill('X,Energy,España,100'))
  const { answer, groups } = answerTo(b0, { by: ['country'] })
  expect(post(b0, `/rounds/Q1/answers/${answer}?format=csv`).text()).toBe(
    `\ufeffcountry,amount,margin,currency\r\n"España",${groups[0].amount},6,EUR\r\n"Österreich",withheld,,EUR\r\n`,
  )
})
