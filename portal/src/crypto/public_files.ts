// The public keys of a member or user, from text and files as people have them.
import { decodePEM, encodePEM } from './pem'
import { decodeText } from './textfile'
import { parseCertificate } from './x509'

const FILE_MAX = 1e6 // bytes

export interface PublicKeys {
  certificates: string[] // PEM
  encryptionKey?: string
}

// publicKeysIn returns the certificates and the public key of a text, without anything around them.
export function publicKeysIn(text: string): PublicKeys {
  if (/PRIVATE KEY/.test(text)) throw new Error('This is a private key. Use the certificate or the public key.')
  try {
    const blocks = decodePEM(text)
    const key = blocks.find(b => b.type.endsWith('PUBLIC KEY'))
    return {
      certificates: blocks
        .filter(b => b.type === 'CERTIFICATE')
        .map(b => encodePEM(b.type, parseCertificate(b.bytes).der)),
      encryptionKey: key && encodePEM(key.type, key.bytes),
    }
  } catch {
    throw new Error('The PEM text is damaged. Copy it again, from BEGIN to END.')
  }
}

// certificatesIn returns the certificates of a text: at least one.
export function certificatesIn(text: string): string[] {
  const { certificates } = publicKeysIn(text)
  if (!certificates.length) throw new Error('Not a certificate. It must begin with -----BEGIN CERTIFICATE-----.')
  return certificates
}

export function encryptionKeyIn(text: string): string {
  const { encryptionKey } = publicKeysIn(text)
  if (!encryptionKey) throw new Error('Not a public key. It must begin with -----BEGIN PUBLIC KEY-----.')
  return encryptionKey
}

// readPublicKeys reads files in PEM, and certificates in DER, as Windows exports them.
export async function readPublicKeys(files: File[]): Promise<PublicKeys> {
  const out: PublicKeys = { certificates: [] }
  for (const f of files) {
    try {
      if (f.size > FILE_MAX) throw new Error('Too large for keys: the limit is 1 MB.')
      const keys = publicKeysIn(asPEM(new Uint8Array(await f.arrayBuffer())))
      if (!keys.certificates.length && !keys.encryptionKey)
        throw new Error('No certificate and no public key. Choose a file in PEM, or a certificate in DER.')
      out.certificates.push(...keys.certificates)
      out.encryptionKey ??= keys.encryptionKey
    } catch (e) {
      throw new Error(`${f.name}: ${(e as Error).message}`)
    }
  }
  return out
}

function asPEM(b: Uint8Array<ArrayBuffer>): string {
  if (b[0] !== 0x30 || !(b[1]! & 0x80)) return decodeText(b) // no text begins like a long DER sequence
  try {
    return encodePEM('CERTIFICATE', parseCertificate(b).der)
  } catch {
    return ''
  }
}
