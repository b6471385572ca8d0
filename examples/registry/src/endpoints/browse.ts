// What everybody can read: the rules and the entries.
import { badRequest, notFound } from 'kit/app'
import type { Rules } from '../formats/responses'
import { CBOR_LIMITS } from '../formats/cbor'
import { entriesBefore, entry, size } from '../register'
import { allRules } from '../rules'
import { ALGORITHM_NAMES } from '../signature'
import { STATEMENT_LIMITS } from '../formats/statement'
import { json, wholeNumber } from './http'

const ANY = Number.POSITIVE_INFINITY

export const getRules = json(() => {
  const limits = { ...STATEMENT_LIMITS, cborLevels: CBOR_LIMITS.depth, cborItems: CBOR_LIMITS.items }
  const body: Rules = { issuers: allRules(), algorithms: ALGORITHM_NAMES, limits }
  return { body }
})

/** Subjects often contain & and =, so app.json asks for the query as it was sent. */
function subjectIn(query: Map<string, string>): string | undefined {
  const sent = query.get('subject')
  try {
    return sent ? decodeURIComponent(sent.replace(/\+/g, ' ')) : undefined
  } catch {
    throw badRequest('subject is not percent-encoded UTF-8. Write % as %25.')
  }
}

export const getLog = json(({ query }) => {
  const before = wholeNumber('before', query.get('before'), 0, ANY, ANY)
  const limit = wholeNumber('limit', query.get('limit'), 1, 100, 20)
  return { body: entriesBefore(before, limit, subjectIn(query)) }
})

export const getLogEntry = json(({ params }) => {
  const index = wholeNumber('index', params.index, 0, ANY)
  if (index >= size()) throw notFound(`There is no entry ${index}: the register has ${size()}, numbered from 0.`)
  return { body: entry(index) }
})
