// A client of a ledger's API. internal/ledgerapp/wire has the bodies.
import type { CallResponse } from '../../call/call'
import type { Outcome } from '../../call/once'
import type { Call } from '../../call/openapi'
import { text, utf8, type Bytes } from '../../crypto/bytes'
import { readPublicKeys } from '../../crypto/public_files'
import { certificateDigest, keyFingerprint, parsePEMCertificate, type Certificate } from '../../crypto/x509'
import { LEDGER_VERSION } from '../../network/kind'
import { count, formats, plain } from '../../ui/format'
import type { FileDigest, LedgerEntry, ReceiptVerdict } from '../../verify/verifier'

export const DEFAULT_COLLECTION = 'subledger:0'
export const CONTENTS_MAX = 1 << 20 // bytes
const PAGE_SIZE = 25
const FOUND_PAGE_SIZE = 5 // each of these entries costs a receipt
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

export const userIdOfCertificate = async (c: Certificate) => userIdOf(await certificateDigest(c))

// certificateIn returns the user's certificate that was chosen. It does not guess among several.
export async function certificateIn(files: File[]): Promise<Certificate> {
  const { certificates } = await readPublicKeys(files)
  if (certificates.length !== 1)
    throw new Error(`Found ${count(certificates.length, 'certificate')}. Choose a file with only the user’s own.`)
  return parsePEMCertificate(certificates[0]!)
}

// certificateOf finds a user's certificate by its digest, so it does not matter who has supplied the candidates.
async function certificateOf(id: string, candidates: Certificate[]): Promise<Certificate | undefined> {
  const ids = await Promise.all(candidates.map(userIdOfCertificate))
  return candidates[ids.indexOf(id)]
}

const KEY_HEADER = 'x-synod-user-key'
const isFingerprint = (id: string) => /^[0-9A-F]{2}(:[0-9A-F]{2}){31}$/.test(id)

export interface Filter {
  collection: string // '' is all
  tag: string
  writer: string
  since: string // as an input of the type datetime-local has it
  until: string
}

export const ALL: Filter = { collection: '', tag: '', writer: '', since: '', until: '' }

export interface Page {
  entries: LedgerEntry[]
  nextLink?: string
  state: string
  horizon?: string // retention has deleted the entries up to this transaction
}

export type Draft = Required<Pick<LedgerEntry, 'collectionId' | 'contents' | 'tags'>>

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

// instantOf reads a typed time in the zone in which the page shows times. The node refuses what is no time.
const instantOf = (typed: string) => typed && (new Date(formats.utc ? `${typed}Z` : typed).toJSON() ?? typed)

export const firstLink = ({ collection, tag, writer, since, until }: Filter) =>
  targetOf('transactions', {
    order: 'desc',
    collectionId: collection,
    allCollections: collection ? '' : 'true',
    tag,
    writer,
    since: instantOf(since),
    until: instantOf(until),
  })

// Reads also go to a node that is too old. It ignores these parameters, and lists entries that they would exclude.
const needsMetadata = (link: string) => /[?&](writer|since|until|digest)=/.test(link)
const OLD_NODE = 'This node cannot search by writer, time or file. Upgrade the network.'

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

  // If one of the candidates is the user's certificate, the ledger learns its key and its dates.
  async setRole(id: string, role: string, candidates: Certificate[]): Promise<void> {
    const body = JSON.stringify({ assignedRoles: [role] })
    const c = await certificateOf(id, candidates)
    if (!c) return this.changeUser('PATCH', id, body)
    const dates = { notBefore: c.notBefore.toISOString(), notAfter: c.notAfter.toISOString() }
    await this.changeUser('PATCH', id, body, [[KEY_HEADER, await keyFingerprint(c)]], dates)
  }

  // With endsKey, the other certificates of the user's key end too. The ledger or one of the candidates must name that key.
  async removeUser(id: string, endsKey: boolean, candidates: Certificate[]): Promise<void> {
    if (!endsKey || !isFingerprint(id)) return this.changeUser('DELETE', id, '')
    const c = await certificateOf(id, candidates)
    const target = targetOf(`ledgerUsers/${encodeURIComponent(id)}`)
    const key = c ? await keyFingerprint(c) : (await this.get(target)).headers[KEY_HEADER]
    if (!key)
      throw new Error(
        'Nothing was removed, because the ledger does not know this user’s key. Choose the user’s certificate file, or remove only this certificate.',
      )
    await this.changeUser('DELETE', id, '', [[KEY_HEADER, key]])
  }

  // changeUser returns after the commit. As in append, a receipt counts more than the status.
  private async changeUser(
    method: string,
    id: string,
    body: string,
    headers: Call['headers'] = [],
    query: Record<string, string> = {},
  ): Promise<void> {
    const r = await this.sendOnce({
      method,
      target: targetOf(`ledgerUsers/${encodeURIComponent(id)}`, query),
      headers: [['content-type', 'application/json'], ...headers],
      body: utf8(body),
    })
    if (!r.receipt && r.status !== 204) bodyOf(r)
  }

  // page follows links to the first page that has entries, or to the end.
  async page(first: string, signal: AbortSignal, onLoading: () => void, size = PAGE_SIZE): Promise<Page> {
    for (let link = first; ;) {
      signal.throwIfAborted()
      const whole = await this.get(sized(link, size))
      // JSON can make contents six times as long. One entry always fits.
      const response = whole.cut ? await this.get(sized(link, 1)) : whole
      const page = { ...bodyOf<Page>(response), horizon: response.headers['x-synod-horizon'] }
      if (needsMetadata(first) && page.entries.some(e => !e.writer)) throw new Error(OLD_NODE)
      const loading = page.state === 'Loading'
      if (page.entries.length || !(page.nextLink || loading)) return page
      link = page.nextLink ?? link
      if (!loading) continue
      onLoading()
      await pause()
    }
  }

  // find returns the entries that record a file, the oldest first. link is '' for the first part of the list.
  async find(digest: FileDigest, link: string, signal: AbortSignal): Promise<Page> {
    const first = targetOf('transactions', { allCollections: 'true', digest: digest.hex })
    const page = await this.page(link || first, signal, () => {}, FOUND_PAGE_SIZE)
    // The node also lists an entry that has the same value as another kind of digest.
    return { ...page, entries: page.entries.filter(e => e.contents === digest.contents) }
  }

  // proof returns a transaction's receipt with its claim and metadata, as the node wrote it.
  async proof(id: string, signal: AbortSignal): Promise<Bytes> {
    if (!/^\d+\.\d+$/.test(id)) throw new Error('Not a transaction ID. Use one such as 2.41.')
    for (; ; await pause()) {
      signal.throwIfAborted()
      const r = await this.get(targetOf(`transactions/${id}/receipt`, { metadata: 'true' }))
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
  if (!shown) return ''
  if ((['transactionId', 'collectionId', 'contents'] as const).some(k => shown[k] !== proved[k]))
    return 'the receipt is valid, but for another entry than this one'
  if (!proved.writer)
    return shown.writer || shown.time ? 'the node lists a writer or a time, but its receipt proves neither' : ''
  // An entry that the user has just typed has no writer and no time yet.
  if (shown.writer && shown.writer !== proved.writer) return 'the receipt proves another writer than the node lists'
  if (shown.time && shown.time !== proved.time) return 'the receipt proves another time than the node lists'
  return tagsOf(shown) === tagsOf(proved) ? '' : 'the receipt proves other tags than these'
}

const tagsOf = (e: LedgerEntry) => JSON.stringify([...(e.tags ?? [])].sort())

// withoutMetadata returns a proof without the entry's writer, time and tags.
export function withoutMetadata(proof: Bytes): Bytes {
  const { metadata, ...rest } = JSON.parse(text(proof))
  return metadata === undefined ? proof : utf8(JSON.stringify(rest))
}
