import { expect, test } from 'synod:test'
import { actions } from './testing/actions'
import { bank, post, rules, vote } from './testing/consortium'

test('refuses rules that are incomplete, misspelled or out of range', () => {
  const cases: [object, string][] = [
    [{ minimum_banks: undefined }, 'minimum_banks is missing'],
    [{ minimum_bank: 9 }, 'minimum_bank is not one of'],
    [{ minimum_banks: 1 }, 'from 2 to 500'],
    [{ cap_per_bank: 0 }, 'cap_per_bank must be'],
    [{ epsilon_per_question: 0 }, 'epsilon_per_question must be'],
    [{ epsilon_per_question: 0.0104 }, 'three decimals'],
    [{ epsilon_per_question: '1' }, 'must be a number'],
    [{ round: '../Q1' }, 'round must be'],
    [{ currency: 'euro' }, 'currency must be'],
    [{ columns: { amount: ['a', 'b'] } }, 'have the column amount already'],
    [{ columns: { counter_party: ['a', 'b'] } }, 'have the column counter_party already'],
    [{ columns: { riskclass: ['a', 'b'], risk_class: ['a', 'b'] } }, 'have the column risk_class already'],
    [{ columns: { country: ['España', 'espana'] } }, 'must differ'],
    [{ columns: { sector: ['a', ' '] } }, '1 to 60 characters'],
    [{ columns: { a: [...'0123456789x'], b: [...'0123456789'], c: [...'0123456789'] } }, '1100 combinations'],
  ]
  for (const [change, message] of cases) expect(() => vote('open_round', { ...rules, ...change })).toThrow(message)
  expect(() => vote('close_round', { round: 'Q1' })).toThrow('no round Q1')
  expect(() => vote('set_privacy_budget', { epsilon: -1 })).toThrow('epsilon must be')
})

test('a round never opens again, not even by a proposal that was made before', () => {
  vote('open_round', rules)
  vote('close_round', { round: 'Q1' })
  expect(() => vote('open_round', rules)).toThrow('exists already')
  expect(() => actions.get('open_round')?.run(rules)).toThrow('exists already')
  expect(post(bank('A'), '/overview').json().rounds[0].state).toBe('closed')
})

test('before any vote, the service says what is missing', () => {
  expect(post(bank('A'), '/overview').json().budget).toEqual({ total: 0, spent: 0 })
  expect(post(bank('A'), '/rounds/Q1/rows').json().error.message).toContain('open_round')
})
