import { app, expect, test } from 'synod:test'
import { invoices } from './app'
import { invoice } from './invoice'
test('endpoints, jobs and tests share a table', () => {
  expect(app.post('/invoices', { body: [invoice(1), { ...invoice(2), until: 5 }] }).text()).toBe('')
  expect(app.get('/monthly').json()).toEqual({ items: [{ key: ['2030-01'], sum: 200, count: 2 }] })
  expect(app.post('/synod/jobs/expire').json()).toEqual({ ran: true, more: false })
  expect(app.post('/run/scripted').json()).toEqual({ ran: true, more: true })
  expect(invoices.by.due.list().items[1].state).toBe('expired')
})
