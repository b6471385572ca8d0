// What the compiler must infer and refuse. Nothing runs this.
import { type Index, type Key, type KeyPart, type ListOptions, type Sum, type Table, table } from 'synod:db'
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

interface Order {
  shop: string
  number: number
  day: string
  state: 'open' | 'paid'
  voucher?: string | null
  price: { minor: number; currency: string }
  tags: string[]
  replaces?: Order
}
type OrderV2 = Omit<Order, 'state'>
type OrderV1 = Omit<OrderV2, 'tags'>
declare const text: string
declare const optionalText: string | undefined

const orders = table('orders', {
  schema: row => row as Order,
  key: ['shop', 'number'],
  indexes: {
    day: ['shop', 'day'],
    state: ['state'],
    price: ['price.minor'],
    voucher: { key: ['voucher'], unique: true },
    open: o => (o.state === 'open' ? [o.day, o.number] : undefined),
    tag: { keys: o => o.tags },
  },
  sums: { daily: { by: ['shop', 'day'], of: 'price.minor' }, all: { by: [], of: () => 1 } },
  version: 3,
  upgrade: { 1: (old: OrderV1) => ({ ...old, tags: [] }), 2: (old: OrderV2) => ({ ...old, state: 'open' }) },
})
orders satisfies Table<Order, Order, 'day', 'daily'>
orders.get([text, 1])?.price.minor satisfies number | undefined
orders.list()
orders.list({ prefix: text, from: [text, 1], limit: 1 })
orders.list({ ...(optionalText ? { prefix: optionalText } : {}), to: undefined })
orders.by.state.list({ prefix: text })
orders.by.voucher.get(text)
orders.by.open.list({ prefix: optionalText, to: [text, Infinity] })
orders.sums.all.get([])
orders.failures().items[0].row satisfies unknown
// @ts-expect-error: the number is a text
orders.get([text, '1'])
// @ts-expect-error: too few parts
orders.has(text)
// @ts-expect-error: too many parts
orders.delete([text, 1, 1])
// @ts-expect-error: too many parts
orders.list({ prefix: [text, 1, 1] })
// @ts-expect-error: a day is a text
orders.by.day.list({ to: [text, Date.now()] })
// @ts-expect-error: fields take no bound of another type
orders.by.day.list({ to: [text, true] })
// @ts-expect-error: the price is a number
orders.by.price.list({ from: text })
// @ts-expect-error: a voucher is a text
orders.by.voucher.get(1)
// @ts-expect-error: a tag is a text
orders.by.tag.list({ prefix: 1 })
// @ts-expect-error: the parts are swapped
orders.by.open.list({ from: [1, text] })
// @ts-expect-error: a day is a text
orders.sums.daily.get([text, 1])
// @ts-expect-error: this would list the orders of all shops
orders.list({ prefix: optionalText })
// @ts-expect-error: so would this
orders.by.day.list({ prefix: undefined })
// @ts-expect-error: and this
orders.by.day.list({ prefix: [optionalText] })
// @ts-expect-error: no such option
orders.list({ prefix: text, limt: 1 })
// @ts-expect-error: no such index
orders.by.dya

const schema = (row: unknown) => row as Order
// @ts-expect-error: no such field
table('e', { schema: row => row as Order, key: ['shp'] })
// @ts-expect-error: no such path
table('e', { schema: row => row as Order, key: ['shop'], indexes: { price: ['price.major'] } })
// @ts-expect-error: an object is no part of a key
table('e', { schema, key: ['price'] })
// @ts-expect-error: a text cannot be added
table('e', { schema, key: ['shop'], sums: { all: { by: [], of: 'day' } } })
// @ts-expect-error: old has no type
table('e', { schema, key: ['shop'], version: 2, upgrade: { 1: old => ({ ...old, state: 'open' }) } })
// @ts-expect-error: the last upgrade leaves out the state
table('e', { schema: row => row as Order, key: ['shop'], version: 2, upgrade: { 1: (old: OrderV2) => old } })
// @ts-expect-error: so does this one, of JSON that other code has stored
table('e', { schema, key: ['shop'], upgrade: { 0: (old: OrderV2) => old } })
table('e', { key: ['any', 'field.at.all'], version: Number(text) }).get([1, text])

// With a type argument the compiler infers no keys, but checks the rest.
const explicit = table<Order>('f', {
  key: ['shop', 'replaces.number'],
  indexes: { day: ['day'], month: o => o.day.slice(0, 7) },
  version: 3,
  upgrade: { 1: (old: OrderV1) => ({ ...old, tags: [] }), 2: (old: OrderV2) => ({ ...old, state: 'open' }) },
})
explicit.get([text, 1])
explicit.by.day.list({ prefix: text })
// @ts-expect-error: this would list the orders of all shops
explicit.list({ prefix: optionalText })
// @ts-expect-error: no such field
table<Order>('f', { key: ['shop'], indexes: { day: ['dya'] } })
// @ts-expect-error: old has no type
table<Order>('f', { key: ['shop'], version: 2, upgrade: { 1: old => old } })
// @ts-expect-error: the last upgrade leaves out the state
table<Order>('f', { key: ['shop'], version: 2, upgrade: { 1: (old: OrderV2) => old } })

// Functions have the types of their results. All that was right in 0.4.0 still passes.
const byFunctions = table('g', {
  key: (o: Order) => [o.shop, o.number],
  indexes: { due: o => (o.state === 'open' ? [o.day] : undefined), state: { key: o => o.state }, n: o => o.number },
  sums: { daily: { by: o => [o.shop, o.day], of: o => o.price.minor } },
  version: 2,
  upgrade: { 1: old => ({ ...old, tags: old.tags.split(',') }) },
})
// @ts-expect-error: a day is a text
byFunctions.by.due.list({ to: [Date.now()] })
// @ts-expect-error: the number is a text
byFunctions.get([text, text])
// @ts-expect-error: a shop is a text
byFunctions.sums.daily.list({ prefix: 1 })
// @ts-expect-error: the key is a text
parsed.get(1)

declare const key: Key
declare const part: KeyPart
declare const options: ListOptions
declare const order: 'due' | 'state'
byFunctions satisfies Table<Order, Order, string, string>
byFunctions.by.due satisfies Index<Order>
byFunctions.sums.daily satisfies Sum
byFunctions.list({ from: [text, ''], to: [text, true] })
byFunctions.list({ from: [text, 1, 0], to: [text, Infinity], prefix: undefined })
byFunctions.list({ prefix: [] })
byFunctions.list(options)
byFunctions.list({ ...options, prefix: text.split('/') })
byFunctions.get(key)
byFunctions.get([part, JSON.parse(text)])
byFunctions.get(JSON.parse(text))
byFunctions.by.state.get(part)
byFunctions.by.state.get(text)
byFunctions.by[order].list({ prefix: text })
;[text].map(parsed.get) satisfies (Invoice | undefined)[]
for (const one of [byFunctions, parsed]) one.delete(key)
table<Order, Order, 'day', never>('h', { key: o => o.shop, indexes: { day: o => o.day } }).by.day.list(options)

export function generic<Row, Id extends Key, Options extends ListOptions>(
  idOf: (row: Row) => Id,
  id: Id,
  page: Options,
) {
  const rows = table('i', { key: idOf, indexes: { id: idOf } })
  rows.get(id)
  rows.by.id.list({ prefix: [text], to: id })
  rows.list(page)
  byFunctions.get(id)
  byFunctions.list(page)
  return rows satisfies Table<Row>
}
table('j', { key: row => row.id, version: 2, upgrade: { 1: (old): unknown => old } })
