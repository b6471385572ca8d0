// The table has a module of its own. After a change of this file, its indexes and sums wait for the table's job.
import { table } from 'synod:db'

export interface Invoice {
  bank: string
  seller: string
  number: string
  debtor: string
  due: string
  cents: number
  state: 'reserved' | 'financed' | 'expired'
  /** The end of the reservation, while there is one. */
  until?: number
}

export const invoices = table('invoices', {
  key: (i: Invoice) => [i.bank, i.seller, i.number],
  indexes: {
    held: { key: i => (i.state === 'expired' ? undefined : [i.seller, i.number]), unique: true },
    due: i => [i.bank, i.due],
    deadline: i => i.until,
  },
  sums: {
    monthly: { by: i => (i.state === 'financed' ? [i.bank, i.due.slice(0, 7)] : undefined), of: i => i.cents },
  },
})
