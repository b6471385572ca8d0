import { table } from 'synod:db'
import { endpoints, type Head } from './endpoints'

const invoices = table<Head & { cents: number }>('invoices', {
  key: ['seller', 'number'],
  indexes: { due: ['bank', 'due'] },
  sums: { monthly: { by: i => [i.due.slice(0, 7)], of: 'cents' } },
})

export const { write, page, monthly, scan } = endpoints(invoices, (head, cents) => ({ ...head, cents }))
