// Three members live these stories, one after the other. After each, the command line and their browsers must agree.
//
// usage: node main.mjs SYNOD DIR LISTEN; DIR has only the server's configuration, server.json
import assert from 'node:assert/strict'
import { agree } from './agree.mjs'
import { audit } from './audit.mjs'
import { example } from './example.mjs'
import { founding } from './founding.mjs'
import { keepers } from './keepers.mjs'
import { lostLaptop } from './lost_laptop.mjs'
import { powerOn, stopAll } from './machines.mjs'
import { arrive, checkRequests, describe, leave, steps } from './people.mjs'
import { powerCut } from './power_cut.mjs'
import { rejection } from './rejection.mjs'
import { restore } from './restore.mjs'

// An invitee confirms the service with one click. Release 0.4.0 left that for later, under Keys, where it took more.
const COMPARISON = 1

// The limits are the steps of all people together in release 0.4.0: clicks, fields, and links from outside.
const stories = [
  [founding, 33 + 2 * COMPARISON],
  [example, 7],
  [rejection, 8],
  [lostLaptop, 11 + COMPARISON],
  [powerCut, 4],
  [keepers, 12],
  [restore, 11],
  [audit, 8], // 0.4.0 also needed the archive unpacked
]

const since = time => `${((Date.now() - time) / 1000).toFixed(0).padStart(3)} s`

try {
  await arrive(await powerOn())
  for (const [story, stepsMax] of stories) {
    const [before, began] = [steps(), Date.now()]
    await story()
    const taken = steps() - before
    await agree(story.name)
    console.log(`${String(taken).padStart(3)} steps of ${String(stepsMax).padStart(2)} ${since(began)}  ${story.name}`)
    assert.ok(taken > 0 && taken <= stepsMax, `${story.name}: ${taken} steps, want 1 to ${stepsMax}`)
  }
  checkRequests()
} catch (e) {
  await describe()
  throw e
} finally {
  await Promise.all([leave(), stopAll()])
}
