#!/usr/bin/env bash
# make.sh CHECKOUT OUT: makes the files of this directory with the portal of a release, into the
# new directory OUT. The checkout needs `npm --prefix portal ci`.
set -euo pipefail
mkdir "$2" && OUT=$(realpath "$2") && export OUT
cd "$1/portal"
trap 'rm src/crypto/make.test.ts' EXIT
cat > src/crypto/make.test.ts <<'END'
import { writeFileSync } from 'node:fs'
import { test, vi } from 'vitest'
import * as db from './db'
import { hold, keyFile, makeMember } from './keys'

test('make', async () => {
  // Stands for IndexedDB, and notes what the portal does with it.
  const noted = { name: '', version: 0, stores: {} as Record<string, { keyPath?: string; rows: { key?: string; value: unknown }[] }> }
  const result = {
    createObjectStore: (name: string, how?: object) => (noted.stores[name] = { ...how, rows: [] }),
    transaction(name: string) {
      const put = (value: unknown, key?: string) => ({ result: noted.stores[name]!.rows.push({ key, value }) })
      const t: any = { objectStore: () => ({ put, add: put }) }
      queueMicrotask(() => t.oncomplete())
      return t
    },
  }
  vi.stubGlobal('indexedDB', {
    open(name: string, version: number) {
      Object.assign(noted, { name, version })
      const r: any = { result }
      queueMicrotask(() => (r.onupgradeneeded(), r.onsuccess()))
      return r
    },
  })
  vi.stubGlobal('navigator', {})
  const member = await makeMember('alice', true, new Date())
  writeFileSync(`${process.env.OUT}/member.pem`, await keyFile(member, 'correct horse battery staple'))
  const held = await hold(member, 'bank', 'alice', true)
  await db.putKey(held)
  const digest = '01'.repeat(32)
  const tables = { constitution: digest, members: digest, join_policy: digest, rules: digest, application: digest, users: digest, shares: digest }
  const anchor = (key: string, committed: string) => ({ version: 1, service_key: key.repeat(32), statement: digest, committed, hardware: true, tables })
  await db.putPin({ network: 'Bank', key: 'ab'.repeat(32), certificate: member.certificate, how: 'by you', at: Date.now(), tip: '2.7', anchor: anchor('ab', '4.20'), earlierAnchors: [anchor('ef', '2.7')] })
  await db.addSignature({ at: Date.now(), network: 'bank', memberId: held.memberId, kind: 'ballot', digest: 'cd'.repeat(32), proposalId: 'p1' })
  await db.putDraft('users of bank', [held])
  writeFileSync(`${process.env.OUT}/database.json`, `${JSON.stringify(noted, null, 2)}\n`)
})
END
npx vitest run src/crypto/make.test.ts
