// A pinned recovery can give an anchor before it is open, if the host has its key.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { withAnchor } from '../crypto/anchor'
import { unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { replaced } from '../crypto/pin'
import { decode, stubBrowser, withoutKeepers } from '../crypto/testdata/browser'
import type { Reader } from './node'
import { knownByHand } from './share'
import { run } from './tasks'

const stored = (name: string): string => readFileSync(join(__dirname, '../crypto/testdata/release-0.4.0', name), 'utf8')
const { honest: fork } = JSON.parse(stored('nodes.json'))
const database = decode(stored('database.json'))
stubBrowser(database)

const read: Reader = async path => {
  const { status, body } = withoutKeepers(fork.responses)[path]!
  return { status, body: unbase64(body) }
}

vi.mock('../verify/verifier', () => import('../crypto/testdata/browser'))

beforeEach(() => {
  database.stores = decode(stored('database.json')).stores
})

// seenOpen does what keepAnchor does after each message, such as a vote to open.
const seenOpen = (pin: db.Pin, committed: string): db.Pin => ({
  ...pin,
  ...withAnchor(pin, { ...pin.anchor!, service_key: pin.key, committed }, pin.key),
})

test.each([false, true])('a second recovery from a replaced key is a fork; it has given an anchor: %s', async gives => {
  const first = (await db.pin('bank'))!
  const successor = seenOpen(await replaced(first, 'cd'.repeat(32), first.certificate), '6.5000')
  const typed = await replaced(successor, fork.key, fork.certificate)
  const pin = gives ? seenOpen(typed, '6.50') : typed
  await db.putPin(pin)
  const verdict = await run('review', { service: pin.certificate, known: await knownByHand(pin, first.key) }, read)
  expect((verdict.doubts ?? []).map(d => d.kind)).toContain('fork')
})
