import { app, expect, test } from 'synod:test'

const banks = ['Alpha', 'Beta', 'Gamma', 'Delta']
const terms = { seller: 'ACME', number: '1', debtor: 'BOLT', due: '2030-01-31', cents: 500 }

const as = (bank: unknown, role = 'clerk') => ({ caller: { user: { id: 'user', data: { bank, role } } } })
const reserve = (bank: string, changes = {}) => app.post('/invoices', { ...as(bank), body: { ...terms, ...changes } })
const finance = (bank: string, number = '1') => app.post(`/invoices/ACME/${number}/financing`, as(bank))
const list = (bank: string, query = '') => app.get(`/invoices?${query}`, as(bank)).json()

test('no invoice is financed twice', () => {
  expect(banks.map(bank => reserve(bank).status)).toEqual([201, 409, 409, 409])
  expect(finance('Beta').status).toBe(409)
  expect(finance('Alpha').status).toBe(200)
  app.clock.advance('49h')
  app.runJobs()
  for (const bank of banks) expect([reserve(bank).status, finance(bank).status]).toEqual([409, 409])
  expect(reserve('Beta').text()).not.toContain('Alpha')
})

test('clerks write, auditors read, and others do neither', () => {
  const statuses = (who: TestRequest) => [
    app.post('/invoices', { ...who, body: terms }).status,
    app.post('/invoices/ACME/1/financing', who).status,
    app.get('/invoices', who).status,
    app.get('/sums', who).status,
    app.follow('/events', who).status,
  ]
  expect(statuses(as('Alpha'))).toEqual([201, 200, 200, 200, 200])
  expect(statuses(as('Alpha', 'auditor'))).toEqual([403, 403, 200, 200, 200])
  for (const who of [as('Alpha', 'guest'), as(undefined), as(['Alpha']), { caller: { user: { id: 'user' } } }]) {
    expect(statuses(who)).toEqual([403, 403, 403, 403, 403])
  }
})

test('wrong input is refused by its name', () => {
  const wrong = {
    seller: ['acme', ''],
    number: [1, '1 ', '1\n', '1'.repeat(41)],
    debtor: [undefined],
    due: ['2030-02-30', '31.01.2030', '+010000-01', null],
    cents: [0, 1.5, '5', 1e12],
  }
  for (const [name, values] of Object.entries(wrong)) {
    for (const value of values) expect(reserve('Alpha', { [name]: value }).json().error.message).toContain(name)
  }
  for (const body of ['null', '7', '{']) expect(app.post('/invoices', { ...as('Alpha'), body }).status).toBe(400)
  for (const query of ['limit=x', 'order=up', 'after=x']) expect(list('Alpha', query).error.code).toBe('InvalidInput')
  const { bank, state } = reserve('Alpha', { bank: 'Beta', state: 'financed' }).json()
  expect([bank, state]).toEqual(['Alpha', 'reserved'])
})

test('pages follow the due date in both directions, within one bank', () => {
  reserve('Alpha', { number: 'A', due: '2030-03-01' })
  reserve('Alpha', { number: 'B', due: '2030-01-01' })
  reserve('Alpha', { number: 'C', due: '2030-02-01' })
  reserve('Beta')
  for (const [order, numbers] of Object.entries({ asc: 'BCA', desc: 'ACB' })) {
    const first = list('Alpha', `order=${order}&limit=2`)
    const last = list('Alpha', `order=${order}&after=${first.cursor}`)
    expect([...first.items, ...last.items].map(invoice => invoice.number).join('')).toBe(numbers)
    expect(last.cursor).toBeUndefined()
    expect(list('Beta', `after=${first.cursor}`).error.code).toBe('InvalidInput')
  }
})

test('sums have what the bank has financed, by month', () => {
  for (const [number, due] of Object.entries({ A: '2030-01-01', B: '2030-01-31', C: '2030-02-01' })) {
    reserve('Alpha', { number, due })
    finance('Alpha', number)
  }
  reserve('Alpha')
  expect(app.get('/sums', as('Alpha')).json().items).toEqual([
    { key: ['Alpha', '2030-01'], sum: 1000, count: 2 },
    { key: ['Alpha', '2030-02'], sum: 500, count: 1 },
  ])
  expect(app.get('/sums', as('Beta')).json().items).toEqual([])
})

test('the job expires a reservation after 48 hours', () => {
  reserve('Alpha')
  app.clock.advance('47h')
  app.runJobs()
  expect(list('Alpha').items[0].state).toBe('reserved')
  app.clock.advance('2h')
  app.runJobs()
  expect(list('Alpha').items[0].state).toBe('expired')
  expect(reserve('Beta').status).toBe(201)
})

test('a reservation ends even if the job is late', () => {
  reserve('Alpha')
  app.clock.advance('49h')
  expect(finance('Alpha').status).toBe(409)
  expect(reserve('Beta').status).toBe(201)
})

test("no bank's feed has another bank's event", () => {
  const [alpha, beta, gamma, delta] = banks.map(bank => app.follow('/events', as(bank)))
  reserve('Alpha')
  reserve('Gamma', { number: '2' })
  app.clock.advance('49h')
  reserve('Beta') // also expires the reservation of Alpha
  finance('Beta')
  app.runJobs()
  const events = (bank: string, ...states: string[]) => states.map(state => [{ bank, state }])
  expect(alpha.events()).toMatchObject(events('Alpha', 'reserved', 'expired'))
  expect(beta.events()).toMatchObject(events('Beta', 'reserved', 'financed'))
  expect(gamma.events()).toMatchObject(events('Gamma', 'reserved', 'expired'))
  expect(delta.events()).toEqual([])
})
