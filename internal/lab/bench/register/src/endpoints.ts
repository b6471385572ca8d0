// The endpoints of the register of invoices that synod bench measures. Both of its versions have them.
import { endpoint, type Table } from 'synod:db'

export interface Head {
  seller: string
  number: number
  bank: string
  debtor: string
  due: string
}

interface Request {
  params: Record<string, string>
  query: string
}

const twoDigits = (n: number): string => String(n).padStart(2, '0')

/** Spreads invoices over four banks and 24 months, in another order than that of their keys. */
function headOf(number: number): Head {
  const day = (Math.floor(number / 4) * 7919) % (24 * 28)
  const month = Math.floor(day / 28)
  const due = `${2030 + Math.floor(month / 12)}-${twoDigits((month % 12) + 1)}-${twoDigits((day % 28) + 1)}`
  return { seller: `seller${number % 997}`, number, bank: `bank${number % 4}`, debtor: `debtor${number % 5003}`, due }
}

export function endpoints<Row>(invoices: Table<Row, Row, string, string>, make: (head: Head, cents: number) => Row) {
  return {
    write({ params }: Request): object {
      for (let number = Number(params.from); number < Number(params.to); number++) {
        invoices.put(make(headOf(number), Number(params.cents)))
      }
      return { body: true }
    },

    page: endpoint(({ params }: Request): object => {
      const start = [params.bank, params.day]
      const bounds = params.direction === 'reverse' ? { to: start, reverse: true } : { from: start }
      return { body: invoices.by.due.list({ prefix: [params.bank], limit: 50, ...bounds }) }
    }),

    monthly: endpoint((): object => ({ body: invoices.sums.monthly.list() })),

    /** A large page of a whole index. The query is the cursor. */
    scan: ({ params, query }: Request): object => ({ body: invoices.by[params.index].list({ after: query }) }),
  }
}
