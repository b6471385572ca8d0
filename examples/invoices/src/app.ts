// A register in which banks reserve and finance invoices, so that no invoice is financed twice.
import { type Change, Conflict, type DecodedRequest, endpoint, Invalid, job } from 'synod:db'
import { type Invoice, invoices } from './invoices'

const RESERVATION_MS = 48 * 60 * 60 * 1000

/** Only the members' votes change a user's data. */
function bankOf(request: EndpointRequest, roles: unknown[]): string | undefined {
  const { bank, role } = (request.caller.data ?? {}) as Record<string, unknown>
  return typeof bank === 'string' && roles.includes(role) ? bank : undefined
}

const WRITERS = ['clerk']
const READERS = ['clerk', 'auditor']

function allow(roles: string[], handler: (bank: string, request: DecodedRequest) => EndpointResponse) {
  return endpoint((request: DecodedRequest) => {
    const bank = bankOf(request, roles)
    if (bank !== undefined) return handler(bank, request)
    const message = `Your user's data needs a "bank", and the "role" ${roles.join(' or ')}. Ask the members.`
    return { statusCode: 403, body: { error: { code: 'AuthorizationFailed', message } } }
  })
}

function termsIn(request: EndpointRequest) {
  const { seller, number, debtor, due, cents } = request.body.json<Invoice>() ?? {}
  // With a second spelling, such as inv-7 for INV7, an invoice could be financed again.
  for (const [name, id] of Object.entries({ seller, number, debtor })) {
    if (typeof id !== 'string' || !/^[A-Z0-9]{1,40}$/.test(id))
      throw new Invalid(`"${name}" needs 1 to 40 of A-Z, 0-9.`)
  }
  const isDate = typeof due === 'string' && due.length === 10 && new Date(due).toJSON()?.startsWith(`${due}T`)
  if (!isDate) throw new Invalid('"due" must be a date, such as 2030-01-31.')
  if (!Number.isInteger(cents) || cents < 1 || cents > 1e11)
    throw new Invalid('"cents" must be an integer, 1 to 10^11.')
  return { seller, number, debtor, due, cents }
}

// The host can delay the job, so handlers compare the deadline too.
const hasLapsed = (invoice: Invoice) => invoice.until !== undefined && invoice.until < Date.now()
const release = (invoice: Invoice) => invoices.put({ ...invoice, state: 'expired', until: undefined })

export const reserve = allow(WRITERS, (bank, request) => {
  const terms = termsIn(request)
  const held = invoices.by.held.get([terms.seller, terms.number])
  if (held && !hasLapsed(held)) throw new Conflict('This invoice is already reserved or financed.')
  if (held) release(held)
  const invoice = invoices.put({ bank, ...terms, state: 'reserved', until: Date.now() + RESERVATION_MS })
  return { statusCode: 201, body: invoice }
})

export const finance = allow(WRITERS, (bank, { pathParams }) => {
  const invoice = invoices.get([bank, pathParams.seller, pathParams.number])
  if (invoice?.state !== 'reserved' || hasLapsed(invoice)) {
    throw new Conflict('Your bank has no open reservation of this invoice.')
  }
  return { body: invoices.put({ ...invoice, state: 'financed', until: undefined }) }
})

export const expire = job({ every: '1m' }, () => {
  const { items, cursor } = invoices.by.deadline.list({ to: [Date.now()], limit: 200 })
  for (const invoice of items) release(invoice)
  return { more: cursor !== undefined }
})

function pageOf(bank: string, { queryParams }: DecodedRequest) {
  const order = queryParams.get('order') ?? 'asc'
  if (order !== 'asc' && order !== 'desc') throw new Invalid('"order" must be asc or desc.')
  const limit = Number(queryParams.get('limit') ?? 50)
  return { prefix: [bank], reverse: order === 'desc', limit, after: queryParams.get('after') }
}

export const list = allow(READERS, (bank, request) => ({ body: invoices.by.due.list(pageOf(bank, request)) }))

export const sums = allow(READERS, (bank, request) => ({ body: invoices.sums.monthly.list(pageOf(bank, request)) }))

export const mayFollow = allow(READERS, () => ({ statusCode: 200 }))

/** One transaction can change the invoices of several banks. Each follower gets only its own. */
export function toEvent(request: EndpointRequest, change: Change) {
  const bank = bankOf(request, READERS)
  const own = invoices.changes(change).filter(({ key }) => key[0] === bank)
  return own.length > 0 ? own.map(({ row }) => row) : undefined
}
