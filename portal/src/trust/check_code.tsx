// The check code that two people compare. Its first line covers a member's keys, as on the command line. Its second
// is the start of the service's fingerprint, so that the same call shows whether both have the same service.
import { acceptedAt, type Accepted } from '../api/people'
import * as db from '../crypto/db'
import { useDerived } from '../ui/derived'

const SERVICE_DIGITS = 24 // a false service would need a second preimage of 96 bits

export const serviceCode = (fingerprint: string) => fingerprint.slice(0, SERVICE_DIGITS).replace(/(....)(?!$)/g, '$1 ')

// serviceToRead returns the fingerprint in an invitee's own code, or ''. The first showing decides whether it has one.
// Otherwise the managed service could withhold the identity during the call, and name its own afterwards.
export async function serviceToRead(network: string, memberId: string): Promise<string> {
  const key = (await db.pin(network))?.key ?? ''
  const accepted = await db.draft<Accepted>(acceptedAt(network))
  if (accepted?.memberId !== memberId) return key
  if (accepted.service === undefined) await db.putDraft(acceptedAt(network), { ...accepted, service: key })
  return accepted.service === '' ? '' : key
}

// noteAdmission is for a key that has become a member. The true service admits it only after somebody has compared
// its check code, and so the fingerprint in it.
export async function noteAdmission(network: string, memberId: string) {
  const pin = await db.pin(network)
  const accepted = await db.draft<Accepted>(acceptedAt(network))
  if (pin?.how !== 'first seen' || pin.before?.length) return
  if (accepted?.memberId === memberId && accepted.service === pin.key)
    await db.changePin(pin, now => ({ ...now, how: 'check code' }))
}

export const CheckCode = ({ keys, service }: { keys: string; service: string }) => (
  <span className="codes">
    <span className="check-code">{keys}</span>
    {service && <span className="service-code">{serviceCode(service)}</span>}
  </span>
)

// CodeToHear is the code of another member's keys, with the service that this browser knows.
export function CodeToHear({ network, keys }: { network: string; keys: string }) {
  const service = useDerived(async () => (await db.pin(network))?.key ?? '', [network]).value
  return service === undefined ? '…' : <CheckCode keys={keys} service={service} />
}
