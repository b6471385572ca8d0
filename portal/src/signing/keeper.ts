// A member names its keeper, or revokes it.
import { GOV, type Member } from '../api/portal'
import { revokeKeeper as revokeCommand, type Command } from '../commands'
import { base64, hex, sha256, unbase64, type Bytes } from '../crypto/bytes'
import type { Pin } from '../crypto/db'
import type { Held } from '../crypto/keys'
import { ownPin } from '../crypto/pin'
import { askToUnlock } from '../crypto/unlocked'
import { keeperFileOf } from '../lock/keyring'
import { pinWithFile } from '../trust/file'
import { direct, readJSON } from '../trust/node'
import { signFor } from './message'

async function pinOf(network: string): Promise<Pin> {
  const pin = await ownPin(network)
  if (!pin) throw new Error('This browser has not pinned the identity of the service.')
  return pin
}

// setKeeper asks a node itself before and after. The managed service could drop the message and report a success.
async function setKeeper(pin: Pin, key: Held, cli: Command, spki?: Bytes) {
  const read = direct(pin.network, pin.key)
  const committed = await readJSON<{ transaction_id: string }>(read, '/node/commit')
  const since = Number(committed.transaction_id.split('.')[1])
  const text = JSON.stringify({ version: 1, key: spki && base64(spki), since })
  await signFor(pin, key, { kind: 'keeper', path: 'members/keepers:set', text, cli })
  const member = await readJSON<Member>(read, `/gov/service/members/${key.memberId}?api-version=${GOV}`)
  const wanted = spki ? hex(await sha256(spki)) : ''
  if ((member.keeper?.key ?? '') === wanted) return
  const shown = spki ? 'does not list the new keeper' : 'still lists the keeper'
  throw new Error(`A node ${shown}. Try again, or use the command line.`)
}

export async function revokeKeeper(network: string, key: Held) {
  await askToUnlock(key)
  await setKeeper(await pinOf(network), key, revokeCommand())
}

// handOverKeeper makes a keeper's file, and delegates to its key. The trust file in it is from a node with the pinned
// key, never from the managed service.
export async function handOverKeeper(network: string, key: Held, passphrase: string, setUp: Command) {
  await pinOf(network)
  const pin = await pinWithFile(network)
  const file = await keeperFileOf(key, { passphrase }, unbase64(pin.trustFile.file))
  await setKeeper(pin, key, setUp, file.spki)
  return file
}
