import { GOV, type Member } from '../api/portal'
import { revokeKeeper as cli } from '../commands'
import type { Held } from '../crypto/keys'
import { ownPin } from '../crypto/pin'
import { askToUnlock } from '../crypto/unlocked'
import { direct, readJSON } from '../trust/node'
import { signFor } from './message'

// revokeKeeper asks a node itself before and after. The managed service could drop the message and report a success.
export async function revokeKeeper(network: string, key: Held) {
  await askToUnlock(key)
  const pin = await ownPin(network)
  if (!pin) throw new Error('This browser has not pinned the identity of the service.')
  const read = direct(network, pin.key)
  const committed = await readJSON<{ transaction_id: string }>(read, '/node/commit')
  const text = JSON.stringify({ version: 1, since: Number(committed.transaction_id.split('.')[1]) })
  await signFor(pin, key, { kind: 'keeper', path: 'members/keepers:set', text, cli: cli() })
  const member = await readJSON<Member>(read, `/gov/service/members/${key.memberId}?api-version=${GOV}`)
  if (member.keeper?.key) throw new Error('A node still lists the keeper. Try again, or use the command line.')
}
