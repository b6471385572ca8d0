// Users' keys. They are kept in IndexedDB, in a form that can sign but cannot be exported.
import { nameOf, selfSigned } from './certificate'
import { type Bytes, Certificate, coseSigner, decodePEM, encodePEM, hex, sha256 } from './client'

export interface Identity {
  /** SHA-256 of the certificate. It is the user's ID in the service, unless the certificate has replaced another. */
  id: string
  name: string
  /** PEM. */
  certificate: string
  key: CryptoKey
}

export async function createIdentity(name: string): Promise<Identity> {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-384' }, false, ['sign', 'verify'])
  return keep(name, await selfSigned(pair, name), pair.privateKey)
}

/** Imports a text with a certificate and its private key, as `synod user keygen` writes them. */
export async function importIdentity(pem: string): Promise<Identity> {
  const [certificate, pkcs8] = [decodePEM('CERTIFICATE', pem), decodePEM('PRIVATE KEY', pem)]
  if (!pkcs8 && pem.includes(' PRIVATE KEY-----')) {
    throw new Error(
      'The key is not plain PKCS #8. Convert it: openssl pkcs8 -topk8 -nocrypt -in KEY -out new_privk.pem',
    )
  }
  if (!certificate || !pkcs8) {
    throw new Error(`The ${certificate ? 'key' : 'certificate'} is missing. Select NAME_cert.pem and NAME_privk.pem.`)
  }
  const curve = curveOf(certificate)
  if (!curve) throw new Error('The certificate is damaged, or its key is not on P-256, P-384 or P-521.')
  let key: CryptoKey
  try {
    key = await crypto.subtle.importKey('pkcs8', pkcs8, { name: 'ECDSA', namedCurve: curve }, false, ['sign'])
    await coseSigner({ certificate: pem, key })
  } catch {
    throw new Error('The key does not match the certificate. Select both files of the same user.')
  }
  return keep(nameOf(certificate) || 'Imported key', certificate, key)
}

function curveOf(certificate: Bytes): string | undefined {
  try {
    return new Certificate(certificate).key.curve?.namedCurve
  } catch {
    return undefined
  }
}

export const identities = () => stored<Identity[]>('readonly', store => store.getAll())

export const forgetIdentity = (id: string) => stored<void>('readwrite', store => store.delete(id))

async function keep(name: string, certificate: Bytes, key: CryptoKey): Promise<Identity> {
  const who = { id: hex(sha256(certificate)), name, certificate: encodePEM('CERTIFICATE', certificate), key }
  await stored('readwrite', store => store.put(who))
  void navigator.storage?.persist?.()
  return who
}

function stored<T>(mode: IDBTransactionMode, use: (store: IDBObjectStore) => IDBRequest): Promise<T> {
  return new Promise((resolve, reject) => {
    const refuse = () => reject(new Error('This browser cannot keep keys. Use a window that is not private.'))
    const opening = indexedDB.open('kit', 1)
    opening.onupgradeneeded = () => opening.result.createObjectStore('identities', { keyPath: 'id' })
    opening.onerror = refuse
    opening.onsuccess = () => {
      const transaction = opening.result.transaction('identities', mode)
      const request = use(transaction.objectStore('identities'))
      transaction.oncomplete = () => resolve(request.result)
      transaction.onabort = refuse
      opening.result.close()
    }
  })
}

export function publicKeyOf(who: Identity): Promise<CryptoKey> {
  const { spki } = Certificate.fromPEM(who.certificate).key
  return crypto.subtle.importKey('spki', spki, who.key.algorithm, true, ['verify'])
}
