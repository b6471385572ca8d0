// Three parties with seats each use their own portal, and a fourth member has only a browser.
//
// usage: node main.mjs SYNOD DIR FIRST-PORT [long]; DIR is empty, and eight ports are free
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { deploys, joins } from './joining.mjs'
import { allPages, attachesAgain, ownNodes, recovery, stalledMigration, uses } from './later.mjs'
import { found, parties, stop, stopAll } from './parties.mjs'
import { browser, checkFaults, describe } from './people.mjs'
import { byForm, byInvitation, withoutServer } from './portals.mjs'

const later = process.argv[5] === 'long' ? [uses, allPages, attachesAgain, stalledMigration, recovery, ownNodes] : []

try {
  for (const story of [found, byForm, byInvitation, withoutServer, joins, deploys, ...later]) {
    const began = Date.now()
    await story()
    console.log(`${((Date.now() - began) / 1000).toFixed(0).padStart(3)} s  ${story.name}`)
  }
  checkFaults()
  await browser.close()
  const { carol } = parties
  assert.equal(await stop(carol.portal.child, 'SIGINT'), 0)
  assert.deepEqual(readdirSync(carol.path('tmp')), [], 'a portal without a server leaves no file')
} catch (e) {
  if (browser.isConnected()) await describe()
  for (const p of Object.values(parties)) console.error(p.name, p.log().slice(-1500))
  throw e
} finally {
  await Promise.all([browser.close(), stopAll()])
}
