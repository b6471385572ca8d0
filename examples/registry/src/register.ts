// The register's tables. Entries are numbered from 0 and never change. Every read is by key, so no request
// walks through the register.
import { table } from 'synod:db'
import * as ccfapp from '@microsoft/ccf-app'
import { ccf, type HistoricalState } from '@microsoft/ccf-app/global'
import { conflict, hex, numberedLists, retireCounter } from 'kit/app'
import { buffer, sha256 } from './bytes'
import type { Entry, EntryPage, Summary } from './formats/responses'
import { toBeSigned, writeSign1 } from './formats/cose'
import { keyOf } from './issuer'
import { lastCommitted, txidOf } from './node'
import { ruleFor } from './rules'
import { checkSignature } from './signature'
import type { Statement } from './formats/statement'
import { addLeaf } from './tree'

const entries = table<Summary & { index: number }>('public:registry.entries', { textKey: row => `${row.index}` })
/** Digest of the signed content → index. */
const contents = () => ccfapp.typedKv('public:registry.contents', ccfapp.string, ccfapp.json<number>())
/** The indexes of each subject's entries. Their keys count from 0. */
const bySubject = numberedLists<number>('public:registry.by_subject', 'public:registry.subjects', n => Number(n) - 1)
/** One row, which each registration replaces. So statements fill the ledger, but not the memory of nodes. */
const newest = (kv = ccf.kv) => ccfapp.typedKv(kv['public:registry.statement'], ccfapp.string, ccfapp.arrayBuffer)

export const size = () => entries.size

/** Checks a statement and appends it. If it is in the register already, returns its entry and writes nothing. */
export function register(statement: Statement): { index: number; txid?: string } {
  const rule = ruleFor(statement)
  checkSignature(statement, keyOf(statement))

  // Nobody has signed the unprotected header, so it is not kept.
  const bytes = writeSign1(statement)
  const digest = sha256(bytes)

  // Anybody can send a public statement again, also with the second form of its ECDSA signature. Without this
  // check, they could make an old statement the newest one of its subject.
  const content = hex(sha256(toBeSigned(statement.headerBytes, statement.payload)))
  const known = contents().get(content)
  if (known !== undefined) {
    const earlier = entry(known)
    if (earlier.digest === hex(digest)) return { index: known, txid: earlier.txid }
    throw conflict(`Entry ${earlier.txid} has the same header and payload, with another signature. Use that entry.`)
  }

  const { issuer, subject, contentType, payload } = statement
  const index = size()
  entries.insert({
    index,
    digest: hex(digest),
    issuer,
    issuerName: rule.name,
    subject,
    contentType,
    payloadBytes: payload.length,
    registeredAt: new Date().toISOString(),
    vote: rule.vote,
  })
  contents().set(content, index)
  bySubject.add(subject, index)
  retireCounter('public:registry.size', 'size')
  newest().set('statement', buffer(bytes))
  addLeaf(index, bytes)
  ccf.rpc.setClaimsDigest(buffer(digest))
  return { index }
}

/** The statement that a transaction has registered, if any. */
export function statementIn(state: HistoricalState): Uint8Array | undefined {
  const bytes = newest(state.kv).get('statement')
  return bytes && new Uint8Array(bytes)
}

/** The sequence number of an entry's transaction. */
export const seqnoOf = (index: number) => entries.writtenAt(`${index}`) as number

/** An entry with an index below size(). */
export function entry(index: number): Entry {
  const seqno = seqnoOf(index)
  return { index, txid: txidOf(seqno), committed: seqno <= lastCommitted(), ...(entries.get(`${index}`) as Summary) }
}

/** The index of the first entry at or after a sequence number; size() if there is none. */
export function firstFrom(seqno: number): number {
  let [low, high] = [0, size()]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (seqnoOf(middle) < seqno) low = middle + 1
    else high = middle
  }
  return low
}

/** The entries before a position, of one subject or of all. New entries do not move the later pages. */
export function entriesBefore(before: number, limit: number, subject?: string): EntryPage {
  const total = subject === undefined ? size() : bySubject.length(subject)
  const end = Math.min(before, total)
  const start = Math.max(end - limit, 0)
  const found: Entry[] = []
  for (let at = end; at > start; at--) found.push(entry(subject === undefined ? at - 1 : bySubject.get(subject, at)!))
  return start > 0 ? { total, entries: found, next: start } : { total, entries: found }
}
