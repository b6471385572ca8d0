import { expect, test } from 'vitest'
import { runsOf } from './own_actions'

const user = (name: string, more = {}) => ({ name: 'set_user', args: { cert: 'PEM', user_data: { name, ...more } } })

test('every argument but the key is shown', () => {
  const args = { cap_per_bank: 5e7, sample: false, columns: { rating: ['A', 'B'] }, limits: {}, end: null }
  expect(runsOf([{ name: 'open_round', args }], 'cert')).toEqual([
    {
      name: 'open_round',
      labels: ['Cap per bank', 'Sample', 'Columns: rating', 'Limits', 'End'],
      values: [['50000000', 'no', 'A, B', '{}', 'null']],
      hasKey: false,
    },
  ])
})

test('a user with another argument does not vanish in the table of the others', () => {
  const runs = runsOf([user('Ann'), user('Bo'), user('Cy', { isAdmin: true })], 'cert')
  expect(runs.map(({ labels, values }) => [labels, ...values])).toEqual([
    [['Name'], ['Ann'], ['Bo']],
    [
      ['Name', 'IsAdmin'],
      ['Cy', 'yes'],
    ],
  ])
})
