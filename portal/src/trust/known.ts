// What a member's browser learns from a running service, so that it can check a recovery of it later.
import { GOV, type Member } from '../api/portal'
import { withAnchor, type Anchor } from '../crypto/anchor'
import * as db from '../crypto/db'
import { isLocked } from '../crypto/unlocked'
import { fingerprintOf } from '../crypto/x509'
import { isOperator } from '../operator'
import { learn, learnAccess } from './learn'
import { direct, readJSON } from './node'
import { keepRows } from './rows'
import { allSeen, changeLearned, keysBefore, learned, ranOnHardware } from './seen'
import type { Known } from './tasks'

const ASK_EVERY = 600_000 // milliseconds. A user has few tunnels, and the console needs them too

// noteLastState asks a node itself. The managed service could name any host, or call nodes on hardware virtual.
export async function noteLastState(network: string) {
  const pin = await db.pin(network)
  if (!pin || pin.trustFile?.key !== pin.key) return
  const asked = { at: Date.now(), members: pin.trustFile.checked?.members }
  const last = pin.lastState
  const same = last?.anchor.service_key === pin.key && last.members === asked.members
  const keys = await db.keys()
  if (!keys.length) return
  const own = (await learned())[pin.key]
  if (!own?.before) await changeLearned(pin.key, now => ({ ...now, before: keysBefore(pin) }))
  const isDue = !same || Math.abs(asked.at - last.at) >= ASK_EVERY
  if (isDue) await askNode(network, pin, asked)
  const hasLearned = await learn(network, pin.key, isDue)
  if (!isDue && !hasLearned) return
  await keepRows(network, (await allSeen())[pin.key])
  const member = keys.find(k => k.network.toLowerCase() === network.toLowerCase() && !isLocked(k))
  await learnAccess(network, pin.key, member)
}

async function askNode(network: string, pin: db.Pin, asked: { at: number; members?: string }) {
  const read = direct(network, pin.key)
  const { anchor } = await readJSON<{ anchor: Anchor }>(read, '/node/watch')
  const members = await readJSON<{ value: Member[] }>(read, `/gov/service/members?api-version=${GOV}`)
  const hosts = await Promise.all(members.value.filter(isOperator).map(m => fingerprintOf(m.certificate)))
  await db.changePin(pin, now => {
    const before = now.lastState
    const isNewer = withAnchor({ anchor: before?.anchor }, anchor, pin.key)
    return { ...now, lastState: isNewer ? { ...asked, anchor, hosts } : before && { ...before, ...asked } }
  })
}

export async function knownOf(pin: db.Pin): Promise<Known> {
  const keys = await db.keys()
  return {
    key: pin.key,
    lineage: keysBefore(pin),
    seen: await allSeen(),
    hardware: ranOnHardware(pin),
    hosts: pin.lastState?.hosts ?? [],
    members: keys.map(k => k.memberId),
    own: await Promise.all(keys.map(k => fingerprintOf(k.certificate))),
  }
}
