import * as db from './db'
import { certificateDigest, parsePEMCertificate } from './x509'

// ownPin returns the pin of a network for a message or a call. The managed service chooses what is pinned at
// first contact: it could show an important service under a harmless name.
export async function ownPin(network: string): Promise<db.Pin | undefined> {
  const pin = await db.pin(network)
  if (pin) await refuseTwin(pin)
  return pin
}

// refuseTwin also counts replaced keys. Under a new name, the lost service would be pinned at first contact.
export async function refuseTwin(pin: db.Pin) {
  const hasHad = (p: db.Pin) => [p, ...(p.before ?? [])].some(({ key }) => key === pin.key)
  const twin = (await db.pins()).find(p => p.network !== pin.network && hasHad(p))
  if (twin)
    throw new Error(
      `Nothing was sent: the managed service has shown the same identity for ${pin.network} and ${twin.network}, so this would count in both. Tell the other members, and forget the wrong network under Keys.`,
    )
}

// replaced returns a pin for the service's next key. It keeps what the checks of a recovery need.
export async function replaced(old: db.Pin, key: string, certificate: string): Promise<db.Pin> {
  const digestOf = async (pem: string) => certificateDigest(parsePEMCertificate(pem))
  const left = {
    key: old.key,
    certificate: old.certificate, // receipts from before the recovery need it
    certificateDigest: await digestOf(old.certificate).catch(() => ''),
    until: Date.now(),
  }
  const { network, how, code, anchor, earlierAnchors, trustFile, lastState } = old
  const before = [...(old.before ?? []), left]
  return { network, key, certificate, how, at: Date.now(), code, anchor, earlierAnchors, trustFile, lastState, before }
}
