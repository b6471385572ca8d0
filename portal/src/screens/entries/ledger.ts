// A client of a ledger's API. internal/ledgerapp/wire has the bodies.
import type { CallResponse } from '../../call/call'
import type { Outcome } from '../../call/once'
import type { Call } from '../../call/openapi'
import { text, utf8, type Bytes } from '../../crypto/bytes'
import { LEDGER_VERSION } from '../../network/kind'
import { plain } from '../../ui/format'
import type { LedgerEntry, ReceiptVerdict } from '../../verify/verifier'

export const DEFAULT_COLLECTION = 'subledger:0'
export const CONTENTS_MAX = 1 << 20 // bytes
const PAGE_SIZE = 25
const LOADING_PAUSE = 500 // milliseconds

export interface About {
  ledgerType: string
  caller: { assignedRoles?: string[] }
}

export const ROLES = ['Reader', 'Contributor', 'Administrator']

export interface User {
  userId: string
  assignedRoles: string[]
}

// userIdOf spells the SHA-256 of a certificate as the ledger does.
export const userIdOf = (digest: string) => digest.toUpperCase().replace(/..(?!$)/g, '$&:')

export interface Filter {
  collection: string // '' is all
  tag: string
}

export interface Page {
  entries: LedgerEntry[]
  nextLink?: string
  state: string
}

export type Draft = Required<Omit<LedgerEntry, 'transactionId'>>

// Refusal is an error of the ledger. It is no Problem, whose advice is about the managed service.
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message)
  }
}

export const lacksRole = (e: unknown) => e instanceof Refusal && [401, 403].includes(e.status)

function bodyOf<T>(r: CallResponse): T {
  if (r.cut) throw new Error('The response is incomplete.')
  if (r.status === 200) return JSON.parse(text(r.body))
  const error = r.headers['content-type']?.includes('json') ? JSON.parse(text(r.body)).error : undefined
  throw new Refusal(r.status, plain(error?.message ?? `The node responded with status ${r.status}.`))
}

const targetOf = (path: string, query: Record<string, string> = {}) =>
  Object.entries(query).reduce(
    (target, [name, value]) => (value ? `${target}&${name}=${encodeURIComponent(value)}` : target),
    `/app/${path}?api-version=${LEDGER_VERSION}`,
  )

export const firstLink = ({ collection, tag }: Filter) =>
  targetOf('transactions', { order: 'desc', collectionId: collection, allCollections: collection ? '' : 'true', tag })

const sized = (link: string, size: number) => {
  const [path, query = ''] = link.split(/\?(.*)/)
  return `${path}?${[...query.split('&').filter(p => !p.startsWith('maxpagesize=')), `maxpagesize=${size}`].join('&')}`
}

const pause = () => new Promise(done => setTimeout(done, LOADING_PAUSE))

export class Ledger {
  // id names the service and the caller.
  constructor(
    readonly id: string,
    private send: (c: Call) => Promise<CallResponse>,
    private sendOnce: (c: Call) => Promise<Outcome>,
  ) {}

  private get = (target: string) => this.send({ method: 'GET', target, headers: [], body: utf8('') })

  about = async () => bodyOf<About>(await this.get(targetOf('ledger')))

  // users returns a part of the list. link is '' for the first one.
  users = async (link: string) =>
    bodyOf<{ ledgerUsers: User[]; nextLink?: string }>(await this.get(link || targetOf('ledgerUsers')))

  setRole = (id: string, role: string) => this.changeUser('PATCH', id, JSON.stringify({ assignedRoles: [role] }))

  removeUser = (id: string) => this.changeUser('DELETE', id, '')

  // changeUser returns after the commit. As in append, a receipt counts more than the status.
  private async changeUser(method: string, id: string, body: string): Promise<void> {
    const r = await this.sendOnce({
      method,
      target: targetOf(`ledgerUsers/${encodeURIComponent(id)}`),
      headers: [['content-type', 'application/json']],
      body: utf8(body),
    })
    if (!r.receipt && r.status !== 204) bodyOf(r)
  }

  // page follows links to the first page that has entries, or to the end.
  async page(first: string, signal: AbortSignal, onLoading: () => void): Promise<Page> {
    for (let link = first; ; ) {
      signal.throwIfAborted()
      const whole = await this.get(sized(link, PAGE_SIZE))
      // JSON can make contents six times as long. One entry always fits.
      const page = bodyOf<Page>(whole.cut ? await this.get(sized(link, 1)) : whole)
      const loading = page.state === 'Loading'
      if (page.entries.length || !(page.nextLink || loading)) return page
      link = page.nextLink ?? link
      if (!loading) continue
      onLoading()
      await pause()
    }
  }

  // proof returns a transaction's receipt with its claim, as the node wrote it.
  async proof(id: string, signal: AbortSignal): Promise<Bytes> {
    if (!/^\d+\.\d+$/.test(id)) throw new Error('Not a transaction ID. Use one such as 2.41.')
    for (; ; await pause()) {
      signal.throwIfAborted()
      const r = await this.get(targetOf(`transactions/${id}/receipt`))
      const { state, applicationClaims } = bodyOf<{ state: string; applicationClaims?: unknown }>(r)
      if (applicationClaims) return r.body
      if (state !== 'Loading') throw new Error(`Transaction ${id} wrote no entry.`)
    }
  }

  // append returns after the commit. After a failure, the same draft is the same write.
  async append(draft: Draft): Promise<LedgerEntry> {
    const r = await this.sendOnce({
      method: 'POST',
      target: targetOf('transactions', { collectionId: draft.collectionId, tags: draft.tags.join(',') }),
      headers: [['content-type', 'application/json']],
      body: utf8(JSON.stringify({ contents: draft.contents })),
    })
    // The receipt counts, not the status: a retry gets 409 if the write has run and its response was not kept.
    if (r.receipt) return { ...draft, transactionId: r.headers['x-ms-ccf-transaction-id']! }
    bodyOf(r)
    throw new Error('The node has accepted the entry, but sent no receipt. Look for the entry before you append again.')
  }
}

// faultOf says why a verdict does not prove the entry that the page shows, or returns ''.
export function faultOf(v: ReceiptVerdict, shown?: LedgerEntry): string {
  const proved = v.verified && v.entry
  if (!proved) return v.error || 'the receipt proves no entry'
  const differs = shown && (['transactionId', 'collectionId', 'contents'] as const).some(k => shown[k] !== proved[k])
  return differs ? 'the receipt is valid, but for another entry than this one' : ''
}
