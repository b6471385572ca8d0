import { ccf } from '@microsoft/ccf-app/global'
import { app, beforeEach, expect, test } from 'synod:test'
import { openedRows } from './openings'
import { bank, post, regulator, rules, submit, vote } from './testing/consortium'

const [alpha, beta, watch] = [bank('Crédit Alpha'), bank('Beta'), regulator('Watch')]
const opening = { bank: 'Crédit Alpha', purpose: 'Review of large exposures' }
const openingsOf = (caller: typeof alpha, query = '') =>
  app.post(`/openings${query}`, { caller, headers: { 'x-synod-consistency': 'linearizable' } }).json()

beforeEach(() => {
  vote('open_round', rules)
  submit(alpha, 'Secret AG,Energy,España,12.50')
})

test('a bank sees its own rows, with each of its keys', () => {
  const rows = [{ counterparty: 'Secret AG', sector: 'Energy', country: 'España', amount: '12.50' }]
  expect(post(alpha, '/rounds/Q1/rows').json().rows).toEqual(rows)
  expect(post(bank('cre\u0301dit  alpha', 'second key'), '/rounds/Q1/rows').json().rows).toEqual(rows)
  expect(post(beta, '/rounds/Q1/rows').status).toBe(404)
  expect(post(watch, '/rounds/Q1/rows').status).toBe(403)
  expect(post(regulator('Crédit Alpha'), '/rounds/Q1/rows').status).toBe(403)
})

test('the overview names the caller by its ID, which a renewed certificate does not show', () => {
  expect(post(bank('Beta', 'first ID'), '/overview').headers['x-user-id']).toBe('first ID')
})

test('a user without a party can do nothing', () => {
  const paths = ['file', 'rows', 'withdrawal', 'preview', 'questions', 'answers', 'answers/1', 'openings'].map(
    p => `/rounds/Q1/${p}`,
  )
  for (const path of [...paths, '/overview', '/openings', '/openings/1/rows']) {
    expect(app.post(path, { body: {} }).status).toBe(401)
    for (const data of [undefined, { role: 'bank' }, { role: 'admin', name: 'X' }]) {
      expect(post({ user: { id: 'x', data } }, path, {}).status).toBe(403)
    }
  }
})

test('a file replaces the earlier one, unless it has a fault or the round is closed', () => {
  const total = () => post(alpha, '/rounds/Q1/rows').json().total
  expect(submit(alpha, 'A,Energy,España,1\nB,Energy,España,2').json().version).toBe(2)
  expect(submit(alpha, 'A,Energy,España,5\nB,Mining,España,2').status).toBe(400)
  expect(submit(watch, 'A,Energy,España,5').status).toBe(403)
  vote('close_round', { round: 'Q1' })
  expect(submit(alpha, 'A,Energy,España,7').status).toBe(409)
  expect(total()).toBe('3.00')
})

test('a bank withdraws its file from an open round, and no old opening shows the next one', () => {
  const opened = `/openings/${post(watch, '/rounds/Q1/openings', opening).json().opening}/rows`
  expect(post(beta, '/rounds/Q1/withdrawal').status).toBe(404)
  expect(post(watch, '/rounds/Q1/withdrawal').status).toBe(403)
  expect(post(alpha, '/rounds/Q1/withdrawal').status).toBe(204)
  expect(['submissions', 'rows', 'totals'].map(name => ccf.kv[`${name}/Q1`].size)).toEqual([0, 0, 0])
  expect(submit(alpha, 'A,Energy,España,1').json().version).toBe(2)
  expect(post(watch, opened).text()).toContain('withdrawn')
  vote('close_round', { round: 'Q1' })
  expect(post(alpha, '/rounds/Q1/withdrawal').status).toBe(409)
})

test('a bank learns that it is above the cap', () => {
  expect(submit(alpha, 'A,Energy,España,1000.01').json().notes.join()).toContain('above the cap')
  expect(submit(alpha, 'A,Energy,España,1000').json().notes.join()).not.toContain('above the cap')
})

test('a regulator opens rows for a purpose, and only that bank sees it', () => {
  expect(post(watch, '/rounds/Q1/openings', { ...opening, purpose: ' '.repeat(20) }).status).toBe(400)
  expect(post(beta, '/rounds/Q1/openings', opening).status).toBe(403)
  expect(post(watch, '/openings/1/rows').status).toBe(404)

  const recorded = post(watch, '/rounds/Q1/openings', opening)
  expect(recorded.status).toBe(201)
  expect(recorded.text()).not.toMatch(/Secret|12\.50/)
  expect(post(watch, '/openings/1/rows').json().rows[0].counterparty).toBe('Secret AG')
  expect(openingsOf(alpha)).toEqual([recorded.json()])
  expect(recorded.json().purpose).toBe(opening.purpose)

  expect(openingsOf(beta)).toEqual([])
  expect(post(beta, '/openings/1/rows').status).toBe(403)
  expect(openingsOf(regulator('Other'))).toEqual([])
  expect(post(regulator('Other'), '/openings/1/rows').status).toBe(404)
})

test('each party has its own list of openings, in pages', () => {
  submit(beta, 'Other AG,Energy,España,1')
  for (let i = 0; i < 52; i++) post(watch, '/rounds/Q1/openings', { ...opening, bank: 'Beta' })
  expect(post(watch, '/rounds/Q1/openings', opening).json().opening).toBe(53)
  expect(post(watch, '/openings/53/rows').json().bank).toBe('Crédit Alpha')
  const numbers = (list: { opening: number }[]) => list.map(one => one.opening)
  expect(numbers(openingsOf(alpha))).toEqual([1])
  expect(numbers(openingsOf(beta))).toEqual(Array.from({ length: 50 }, (_, i) => 52 - i))
  expect(numbers(openingsOf(beta, '?before=3'))).toEqual([2, 1])
})

test('the list of openings never comes from a node that may be behind', () => {
  expect(post(alpha, '/openings').json().error.message).toContain('x-synod-consistency: linearizable')
})

test('an opening is for one file, not for later ones', () => {
  post(watch, '/rounds/Q1/openings', opening)
  submit(alpha, 'Newer AG,Energy,España,1')
  expect(post(watch, '/openings/1/rows').json().error.message).toContain('replaced the file')
})

test('no row leaves before the opening is committed', () => {
  post(watch, '/rounds/Q1/openings', opening)
  const request = { caller: { policy: 'user_cert', ...watch.user }, params: { opening: '1' }, query: '' }
  const { view, seqno } = ccf.consensus.getLastCommittedTxId()
  expect(JSON.stringify(openedRows(request as never))).toContain('Secret AG')
  ccf.consensus.getLastCommittedTxId = () => ({ view, seqno: seqno - 1 })
  expect(JSON.stringify(openedRows(request as never))).toMatch(/^\{"statusCode":409.*NotCommitted/)
})

test('exported names stay text in a spreadsheet, and come back unchanged', () => {
  const names = ['=1+1', '+49 Telecom', '-x', '@SUM(A1)', '007', '1E5', '3/4', 'TRUE', '3M', "'t Hooft", 'a "b", c']
  submit(alpha, names.map(name => `"${name.replace(/"/g, '""')}",Energy,España,1`).join('\n'))
  const before = post(alpha, '/rounds/Q1/rows').json().rows
  expect(before.map((row: { counterparty: string }) => row.counterparty)).toEqual(names)
  const exported = post(alpha, '/rounds/Q1/rows?format=csv')
  const lines = exported.text().split('\r\n')
  expect(lines[0]).toBe('\ufeffcounterparty,sector,country,amount')
  expect(lines.slice(1, 10).map(line => line.split(',')[0])).toEqual([...names.slice(0, 8).map(n => `"'${n}"`), '"3M"'])
  expect(post(alpha, '/rounds/Q1/file', exported.bytes).status).toBe(200)
  expect(post(alpha, '/rounds/Q1/rows').json().rows).toEqual(before)
})
