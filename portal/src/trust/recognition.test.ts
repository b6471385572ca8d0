import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import type { Network } from '../api/portal'
import * as db from '../crypto/db'
import { decode, stubBrowser } from '../crypto/testdata/browser'
import { FIRST_CONTACT } from './file'
import { continueAs, knownBefore } from './recognition'

vi.mock('../verify/verifier', () => import('../crypto/testdata/browser'))

stubBrowser(decode(readFileSync(join(__dirname, '../crypto/testdata/release-0.4.0/database.json'), 'utf8')))
const bank = (await db.pin('bank'))!
const seen: db.Pin = { network: 'again', key: 'new', certificate: bank.certificate, how: 'first seen', at: Date.now() }

test('only a network that continues a deleted one is offered', async () => {
  const again = (...certificates: string[]) =>
    ({ name: 'again', status: { previousIdentities: certificates.map(certificate => ({ certificate })) } }) as Network
  expect(await knownBefore(again(bank.certificate), async () => ['again'])).toEqual(bank)
  expect(await knownBefore(again(bank.certificate), async () => ['again', 'Bank'])).toBeNull() // a copy
  expect(await knownBefore(again(), async () => ['again'])).toBeNull()
})

test('the offer pins the key that was known, and never the reported one', async () => {
  await db.putPin(seen)
  await continueAs('again', bank)
  expect(await db.pin('again')).toEqual({ ...bank, network: 'again' })
  expect(await db.pin('bank')).toEqual(bank)
  const users = await db.draft<unknown[]>(db.usersAt('again'))
  expect(users).toHaveLength(1)
})

test('the managed service cannot use the offer to replace a pin', async () => {
  const older = { ...seen, at: Date.now() - FIRST_CONTACT }
  for (const pin of [older, { ...seen, how: 'by you' as const }]) {
    await db.putPin(pin)
    await expect(continueAs('again', bank)).rejects.toThrow('keeps that key')
    expect((await db.pin('again'))!.key).toBe('new')
  }
})
