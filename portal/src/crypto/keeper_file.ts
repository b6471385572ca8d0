// The file from which others set up a member's keeper; see docs/reference/formats/keepers.md.
import type { Command } from '../commands'
import { hex, type Bytes } from './bytes'
import { random } from './lock'
import { encryptKey } from './pbes2'
import { encodePEM } from './pem'

export interface KeeperFile {
  text: string
  passphrase: string
  spki: Bytes // the keeper's public key
}

// KeeperParts has no place for the member's signing key.
export interface KeeperParts {
  certificate: string
  encPkcs8?: Bytes
  trustFile: Bytes
  setUp: Command
}

// makeKeeperFile makes the keeper's key. The passphrase is new, because the member's own opens the signing key.
export async function makeKeeperFile({ certificate, encPkcs8, trustFile, setUp }: KeeperParts): Promise<KeeperFile> {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-384' }, true, ['sign', 'verify'])
  const passphrase = hex(random(12)).replace(/.{4}(?!$)/g, '$&-')
  const pkcs8 = new Uint8Array(await crypto.subtle.exportKey('pkcs8', pair.privateKey))
  let text = `A keeper's file. Ask its member for the passphrase, and run:\n${setUp}\n\n`
  text += certificate + encodePEM('SYNOD TRUST FILE', trustFile)
  for (const key of encPkcs8 ? [pkcs8, encPkcs8] : [pkcs8])
    text += encodePEM('ENCRYPTED PRIVATE KEY', await encryptKey(key, passphrase))
  pkcs8.fill(0)
  return { text, passphrase, spki: new Uint8Array(await crypto.subtle.exportKey('spki', pair.publicKey)) }
}
