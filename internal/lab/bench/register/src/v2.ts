// The second version changes every row, and adds an index.
import { table } from 'synod:db'
import { endpoints, type Head } from './endpoints'

const invoices = table<Head & { amount: { minor: number } }>('invoices', {
  key: ['seller', 'number'],
  indexes: { due: ['bank', 'due'], debtor: ['debtor'] },
  sums: { monthly: { by: i => [i.due.slice(0, 7)], of: 'amount.minor' } },
  version: 2,
  upgrade: { 1: ({ cents, ...head }: Head & { cents: number }) => ({ ...head, amount: { minor: cents } }) },
})

export const { write, page, monthly, scan } = endpoints(invoices, (head, minor) => ({ ...head, amount: { minor } }))
