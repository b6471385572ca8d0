import { app, expect, test } from 'synod:test'
import { invoices } from './app'
import { invoice } from './invoice'
import { notes } from './more/jobs'

test('endpoints, jobs and tests share a table', () => {
  const body = [invoice(1), { ...invoice(2), until: Date.now() + 3_600_000 }]
  expect(app.post('/invoices', { body }).status).toBe(204)
  invoices.insert(invoice(3))
  expect(app.get('/monthly').json()).toEqual({ items: [{ key: ['2030-01'], sum: 300, count: 3 }] })
  app.clock.advance('49h')
  app.runJobs()
  expect(invoices.by.due.list().items.map(i => i.state)).toEqual(['open', 'expired', 'open'])
})

test('an error becomes a response, and drops the writes of its request', () => {
  expect(app.post('/invoices', { body: [invoice(1), invoice(1)] }).status).toBe(409)
  expect(invoices.size).toBe(0)
  const error = { code: 'InvalidInput', message: 'The row is not valid: due: is missing' }
  expect(app.post('/invoices', { body: [{}] }).json()).toEqual({ error })
  expect(app.get('/invoices?nonsense').status).toBe(400)
})

test('a job keeps its cursor through a failure, on both routes, and runs once', () => {
  expect(app.post('/run/scripted').json()).toEqual({ ran: true, more: true })
  notes.put({ id: 'fail', text: '' })
  expect(app.post('/run/scripted').status).toBe(500)
  notes.delete('fail')
  expect(app.post('/synod/jobs/scripted').json()).toEqual({ ran: true, more: true })
  expect(app.post('/run/scripted').json()).toEqual({ ran: true, more: false })
  const written = () => ccf.kv['#jobs'].getVersionOfPreviousWrite(ccf.strToBuf('scripted'))
  const last = written()
  app.clock.advance('1000h')
  expect(app.post('/run/scripted').json()).toEqual({ ran: false, more: false })
  expect(written()).toBe(last)
  expect(notes.list().items.map(note => note.id)).toEqual(['step 1', 'step 2', 'step 3'])
})
