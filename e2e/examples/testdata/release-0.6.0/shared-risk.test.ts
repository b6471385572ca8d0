import { exchange, record } from './recording'
import { bank, closedRound, header, regulator, rules, vote } from './testing/consortium'

const headers = { 'x-synod-consistency': 'linearizable' }
const post = (caller: TestCaller, path: string, body?: unknown) => ({ method: 'POST', path, body, caller, headers })
const open = (name: string) => post(regulator('R'), '/rounds/Q1/openings', { bank: name, purpose: 'Yearly review' })
const ask = (column: string) => post(bank('B0'), '/rounds/Q1/questions', { by: [column] })
const submit = (amount: number) => post(bank('B0'), '/rounds/Q2/file', `${header}Acme,Energy,España,${amount}`)

test('record', () => {
  vote('set_privacy_budget', { epsilon: 2 })
  closedRound({}, ['Acme,Energy,España,100', 'Acme,Shipping,España,200', 'Bolt,Energy,Österreich,300'])
  vote('open_round', { ...rules, round: 'Q2' })
  exchange(submit(5))
  const { answer } = JSON.parse(exchange(ask('sector')).text)
  // As text, the numbers from 10 on would sort before 2.
  for (let i = 0; i < 10; i++) exchange(open(`B${i % 3}`))
  const files = ['submissions', 'rows', 'totals'].flatMap(name => [`${name}/Q1`, `${name}/Q2`])
  const voted = ['rounds', 'budget'].map(name => `public:ccf.gov.shared_risk.${name}`)
  const openings = ['openings', 'openings#state', 'openings#sums.lengths', 'openings.lengths']
  record(
    [...voted, ...files, 'questions/Q1', 'answers/Q1', 'spent', ...openings],
    [
      post(bank('B0'), '/overview'),
      post(bank('B0'), '/rounds/Q2/rows'),
      post(bank('B1'), '/rounds/Q1/answers'),
      post(bank('B1'), `/rounds/Q1/answers/${answer}`),
      post(bank('B1'), '/openings'),
      post(bank('B0'), '/openings?before=3'),
      post(regulator('R'), '/openings'),
      ...['10', '11', '010', 'x'].map(number => post(regulator('R'), `/openings/${number}/rows`)),
    ],
    [open('B1'), submit(6), ask('sector'), ask('country'), post(bank('B1'), '/rounds/Q1/questions', {})],
  )
})
