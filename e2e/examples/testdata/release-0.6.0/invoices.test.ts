import { exchange, record } from './recording'

const clerk = (bank: string) => ({ user: { id: bank, data: { bank, role: 'clerk' } } })
const get = (bank: string, path: string) => ({ method: 'GET', path, caller: clerk(bank) })
const post = (bank: string, path: string, body?: unknown) => ({ ...get(bank, path), method: 'POST', body })
const finance = (bank: string, number: string) => post(bank, `/invoices/ACME/${number}/financing`)
const reserve = (bank: string, number: string, due: string) =>
  post(bank, '/invoices', { seller: 'ACME', number, debtor: 'BOLT', due, cents: 500 })

test('record', () => {
  exchange(reserve('Alpha', '1', '2030-01-31'))
  exchange(reserve('Alpha', '2', '2030-01-15'))
  exchange(reserve('Beta', '3', '2030-02-28'))
  exchange(finance('Alpha', '1'))
  app.runJobs()
  const own = ['state', 'by.held', 'by.due', 'by.deadline', 'sums.monthly'].map(name => `invoices#${name}`)
  record(
    ['invoices', '#jobs', ...own],
    [get('Alpha', '/invoices'), get('Alpha', '/sums'), get('Beta', '/invoices?order=desc')],
    [reserve('Beta', '1', '2030-01-31'), finance('Alpha', '2'), finance('Alpha', '3')],
  )
})
