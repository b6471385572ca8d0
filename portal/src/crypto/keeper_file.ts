// The file from which others set up a member's keeper; see docs/reference/formats/keepers.md.
import { hex, utf8, type Bytes } from './bytes'
import { random } from './lock'
import { encryptKey } from './pbes2'
import { encodePEM, firstCertificate } from './pem'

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
}

// macOf needs no key derivation, because the passphrase is random.
async function macOf(text: string, passphrase: string): Promise<Bytes> {
  const key = await crypto.subtle.importKey('raw', utf8(passphrase), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  return new Uint8Array(await crypto.subtle.sign('HMAC', key, utf8(text)))
}

// makeKeeperFile makes the keeper's key. The passphrase is new, because the member's own opens the signing key.
export async function makeKeeperFile({ certificate, encPkcs8, trustFile }: KeeperParts): Promise<KeeperFile> {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-384' }, true, ['sign', 'verify'])
  const passphrase = hex(random(12)).replace(/.{4}(?!$)/g, '$&-')
  const pkcs8 = new Uint8Array(await crypto.subtle.exportKey('pkcs8', pair.privateKey))
  let text = firstCertificate(certificate) + encodePEM('SYNOD TRUST FILE', trustFile)
  for (const key of encPkcs8 ? [pkcs8, encPkcs8] : [pkcs8])
    text += encodePEM('ENCRYPTED PRIVATE KEY', await encryptKey(key, passphrase))
  pkcs8.fill(0)
  text += encodePEM('SYNOD MAC', await macOf(text, passphrase))
  // The file names no command: a person would run that before anything has authenticated it.
  text = `A keeper's file. Take the passphrase and the command only from its member.\n\n${text}`
  return { text, passphrase, spki: new Uint8Array(await crypto.subtle.exportKey('spki', pair.publicKey)) }
}
