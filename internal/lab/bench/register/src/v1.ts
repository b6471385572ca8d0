import { table } from 'synod:db'
import { endpoints, type Head } from './endpoints'

const invoices = table<Head & { cents: number }>('invoices', {
  key: i => [i.seller, i.number],
  indexes: { due: i => [i.bank, i.due] },
  sums: { monthly: { by: i => [i.due.slice(0, 7)], of: i => i.cents } },
})

export const { write, page, monthly, scan } = endpoints(invoices, (head, cents) => ({ ...head, cents }))
