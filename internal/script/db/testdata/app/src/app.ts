import { endpoint, job, table } from 'synod:db'
import { Invoice } from './invoice'

export const invoices = table('invoices', {
  schema: Invoice,
  key: i => [i.seller, i.number],
  indexes: {
    due: i => [i.bank, i.due],
    debtor: i => [i.debtor],
    deadline: i => (i.until ? [i.until] : undefined),
  },
  sums: {
    monthly: { by: i => [i.due.slice(0, 7)], of: i => i.amount.minor },
  },
  version: 2,
  upgrade: { 1: ({ cents, ...i }) => ({ ...i, amount: { minor: cents } }) },
})

export const expire = job({ every: '1m' }, () => {
  const { items, cursor } = invoices.by.deadline.list({ to: [Date.now()], limit: 500 })
  for (const i of items) invoices.put({ ...i, state: 'expired', until: undefined })
  return { more: cursor !== undefined }
})

export const add = endpoint(async request => {
  for (const row of request.body.json()) invoices.insert(row)
  return { statusCode: 204 }
})

export const page = endpoint(request => ({
  body: invoices.by.due.list({ prefix: ['north'], reverse: true, limit: 50, after: request.query }),
}))

export const monthly = endpoint(() => ({ body: invoices.sums.monthly.list() }))
