// What everybody can read: the rules and the entries.
import { notFound } from 'kit/app'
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

export const getLog = json(({ queryParams }) => {
  const before = wholeNumber('before', queryParams.get('before'), 0, ANY, ANY)
  const limit = wholeNumber('limit', queryParams.get('limit'), 1, 100, 20)
  return { body: entriesBefore(before, limit, queryParams.get('subject') || undefined) }
})

export const getLogEntry = json(({ pathParams }) => {
  const index = wholeNumber('index', pathParams.index, 0, ANY)
  if (index >= size()) throw notFound(`There is no entry ${index}: the register has ${size()}, numbered from 0.`)
  return { body: entry(index) }
})
