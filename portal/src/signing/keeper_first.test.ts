import { expect, test } from 'vitest'
import { encodeHeader, type Header } from '../../../clients/typescript/src/cbor'
import { encodeMessage, label } from '../../../clients/typescript/src/cose'
import { base64, utf8 } from '../crypto/bytes'
import { isReady } from './keeper_first'

function report(delegation: string, state: string): string {
  const header: Header = new Map()
  header.set(label.algorithm, -35)
  header.set(label.kid, utf8('member'))
  header.set('synod.gov.delegation', utf8(delegation))
  const payload = utf8(JSON.stringify({ state }))
  return base64(encodeMessage({ headerBytes: encodeHeader(header), payload, signature: new Uint8Array(96) }))
}

test('only the present keeper’s report that it is ready lets a member join', () => {
  const row = { memberId: 'member', delegation: base64(utf8('present')) }
  expect(isReady({ ...row, report: report('present', 'ready') })).toBe(true)
  expect(isReady({ ...row, report: report('present', 'blocked') })).toBe(false)
  expect(isReady({ ...row, report: report('replaced', 'ready') })).toBe(false)
  expect(isReady(row)).toBe(false)
  expect(isReady(undefined)).toBe(false)
})
