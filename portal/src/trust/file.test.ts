import { expect, test, vi } from 'vitest'
import * as db from '../crypto/db'
import { stubBrowser } from '../crypto/testdata/browser'
import nodes from '../crypto/testdata/release-0.4.0/nodes.json'
import { keptFileOf } from '../screens/verify/receipt'
import { checkSoon, refresh } from './file'

// The service has been recovered, and each trust file is outdated at once.
const { key, certificate } = nodes.opened
let files = 0
const root = { transaction_id: '4.9' }
const results: Record<string, () => object> = {
  follow: () => ({
    trusted: { fingerprint: key, service_certificate: certificate, root, warnings: ['a member has left'] },
    successions: 'the recovery',
  }),
  status: () => ({ outdated: true }),
  makeTrustFile: () => ({ file: `file ${++files}`, consortium: { service_certificate: 'present', floor: root } }),
}
vi.mock('./tasks', async original => ({ ...(await original<object>()), run: (task: string) => results[task]!() }))
vi.mock('./node', async original => ({ ...(await original<object>()), isOpen: () => true }))
vi.mock('../api/portal', async original => ({ ...(await original<object>()), members: () => [] }))
stubBrowser({ name: '', version: 0, stores: {} })

test('renewals keep the one file that proves the key from before a recovery', async () => {
  const consortium = { service_certificate: 'lost', members: [], threshold: 1, floor: root }
  const trustFile = { file: 'file 0', consortium, key, seen: root, at: 0 }
  await db.putPin({ network: 'bank', key, certificate, how: 'by you', at: 0, trustFile })
  for (const file of ['file 1', 'file 2']) {
    await checkSoon('bank')
    await refresh('bank', true)
    const earlier = [{ trustFile: 'file 0', successions: 'the recovery' }]
    expect(keptFileOf(await db.pin('bank'))).toEqual({ trustFile: file, earlier })
  }
})
