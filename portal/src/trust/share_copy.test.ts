// What encrypt passes to the Go review. The recoveries are those of promised.test.ts.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { unbase64 } from '../crypto/bytes'
import * as db from '../crypto/db'
import { replaced } from '../crypto/pin'
import { Verifier, decode, stubBrowser, withoutKeepers } from '../crypto/testdata/browser'
import type { Reader } from './node'
import { encrypt } from './share'

const stored = (name: string): string => readFileSync(join(__dirname, '../crypto/testdata/release-0.4.0', name), 'utf8')
const { honest: rollback } = JSON.parse(stored('nodes.json'))
const database = decode(stored('database.json'))
stubBrowser(database)

const read: Reader = async path => {
  const { status, body } = withoutKeepers(rollback.responses)[path]!
  return { status, body: unbase64(body) }
}

vi.mock('../verify/verifier', () => import('../crypto/testdata/browser'))
vi.mock('./node', async original => ({ ...(await original<object>()), relayed: () => read }))
vi.mock('../api/portal', async original => ({
  ...(await original<object>()),
  nodeOrNone: async () => ({ shares_signature: 'AA==' }),
  node: async () => ({ body: { encryptedShare: 'AA==' } }),
}))
vi.mock('../crypto/unlocked', async original => ({
  ...(await original<object>()),
  isLocked: () => false,
  privateKeys: () => ({}),
}))
vi.mock('../crypto/keys', async original => ({
  ...(await original<object>()),
  decryptShare: async () => new Uint8Array(44).fill(1),
}))
vi.spyOn(Verifier.prototype, 'ownShare').mockResolvedValue()

beforeEach(() => {
  database.stores = decode(stored('database.json')).stores
})

// No node's offer is recorded, so a verdict that is accepted ends with an error at the last check.
test.each([false, true])(
  'a loss needs consent; the server has shown the lost key under a second name: %s',
  async twin => {
    const seen = (await db.pin('bank'))!
    const lost = { ...seen, anchor: { ...seen.anchor!, committed: seen.anchor!.committed.replace(/\d+$/, '5000') } }
    if (twin)
      await db.putPin({ network: 'demo', key: lost.key, certificate: lost.certificate, how: 'first seen', at: 1 })
    await db.putPin({ ...(await replaced(lost, rollback.key, rollback.certificate)), how: 'by you' })
    const [alice] = await db.keys()
    const { share } = await encrypt('bank', alice!)
    expect('verdict' in share && share.verdict.doubts?.map(d => d.kind)).toContain('loss')
  },
)
