import { exchange, record } from './recording'

const dataOf = (organisation: string) => ({ organisation, role: 'approver' })

function post(id: string, path: string, body?: unknown) {
  return { method: 'POST', path, body, caller: { user: { id, data: dataOf(id) } } }
}

function govern(map: string, key: string, value: object): void {
  ccf.kv[`public:ccf.gov.${map}`].set(ccf.strToBuf(key), ccf.jsonCompatibleToBuf(value))
}

const ask = (system: string, change: string) => post('Alpha', '/requests', { system, change })
const approve = (who: string, id: string) => post(who, `/requests/${id}/decision`, { verdict: 'approve' })

test('record', () => {
  const organisations = ['Alpha', 'Beta', 'Société']
  const policy = { required: 2, max_window_minutes: 60, proposal: 'first' }
  for (const name of organisations) govern('users.info', name, { user_data: dataOf(name) })
  govern('four-eyes.policies', 'shop', { system: 'shop', organisations, ...policy })
  govern('four-eyes.policies', 'mail', { system: 'mail', organisations: ['Alpha', 'Beta'], ...policy })
  const asked = [ask('shop', 'one'), ask('mail', 'two'), ask('shop', 'three')].map(exchange)
  const [approved, open, half] = asked.map(({ text }) => JSON.parse(text).id)
  exchange(approve('Beta', approved))
  exchange(approve('Société', approved))
  exchange(approve('Beta', half))
  const lists = ['lists', 'lists#state', 'lists#sums.lengths', 'lists.lengths']
  const own = ['requests', 'statements', ...lists].map(name => `four-eyes.${name}`)
  record(
    ['public:ccf.gov.users.info', 'public:ccf.gov.four-eyes.policies', ...own],
    [
      { method: 'GET', path: '/policies' },
      post('Société', '/list'),
      post('Société', `/requests/${open}`),
      post('Alpha', '/list?before=3'),
      post('Alpha', '/list?before=0'),
      post('Delta', '/list'),
    ],
    [ask('shop', 'four'), approve('Société', half), post('Alpha', `/requests/${open}/withdrawal`)],
  )
})
