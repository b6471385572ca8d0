// What the compiler must infer and refuse. Nothing runs this.
import { type Table, table } from 'synod:db'
import { invoices } from './app/src/app'
import type { Invoice } from './app/src/invoice'

invoices.by.due.list().items satisfies Invoice[]
// @ts-expect-error: no such index
invoices.by.dew
// @ts-expect-error: no such sum
invoices.sums.yearly
// @ts-expect-error: no such field
invoices.get('a')?.cents
// @ts-expect-error: fields are missing
invoices.insert({ seller: 'a' })
// @ts-expect-error: null is no part of a key
invoices.get([null])

const annotated = table('a', { key: (i: Invoice) => i.number, indexes: { bank: { key: i => i.bank, unique: true } } })
annotated satisfies Table<Invoice>
// @ts-expect-error: no such field
annotated.by.bank.get('a')?.cents

const parsed = table('b', {
  schema: value => value as Invoice,
  textKey: i => i.seller,
  upgrade: { 0: (_, key) => ({ seller: key.trim() }) },
})
// @ts-expect-error: no such field
parsed.get('a')?.cents

table<Invoice>('c', {
  key: i => i.number,
  indexes: { parties: { keys: i => [[i.bank], [i.debtor]] } },
}).by.parties.list()
table('d', { key: row => row.id, indexes: { name: row => [row.name] } }).by.name.list()
