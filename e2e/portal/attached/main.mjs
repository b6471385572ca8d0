// Three parties with seats each use their own portal, and a fourth member has only a browser.
//
// usage: node main.mjs SYNOD MACHINES [long]; attached_test.go makes the machines
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { deploys, joins } from './joining.mjs'
import { allPages, attachesAgain, ownNodes, recovery, stalledMigration, uses, verifiesFiles, withoutKeeper } from './later.mjs'
import { found, parties, stop, stopAll } from './parties.mjs'
import { checkFaults, closeBrowsers, describe } from './people.mjs'
import { byForm, byInvitation, withoutServer } from './portals.mjs'

const later = process.argv[4] === 'long' ? [uses, verifiesFiles, allPages, attachesAgain, stalledMigration, recovery, withoutKeeper, ownNodes] : []

try {
  for (const story of [found, byForm, byInvitation, withoutServer, joins, deploys, ...later]) {
    const began = Date.now()
    await story()
    console.log(`${((Date.now() - began) / 1000).toFixed(0).padStart(3)} s  ${story.name}`)
  }
  checkFaults()
  await closeBrowsers()
  const { carol } = parties
  assert.equal(await stop(carol.portal.child, 'SIGINT'), 0)
  assert.deepEqual(readdirSync(carol.path('tmp')), [], 'a portal without a server leaves no file')
} catch (e) {
  await describe()
  for (const p of Object.values(parties)) console.error(p.name, p.log().slice(-1500))
  throw e
} finally {
  await Promise.all([closeBrowsers(), stopAll()])
}
