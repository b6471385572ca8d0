// An issuer for tests, with a new key.
import '../text'
import { ccf } from '@microsoft/ccf-app/global'
import { encode } from 'cborg'
import { base64url, buffer, utf8 } from '../bytes'
import type { Rule } from '../formats/responses'
import { toBeSigned, writeSign1 } from '../formats/cose'

/** Writes the row that the action set_registry_issuer writes. */
export function admit(issuer: string, rule: Partial<Rule> = {}): void {
  const row = ccf.jsonCompatibleToBuf({ name: 'Acme', subjects: ['*'], contentTypes: ['*'], ...rule })
  ccf.kv['public:ccf.gov.registry.issuers'].set(ccf.strToBuf(issuer), row)
}

export function newIssuer() {
  const { privateKey, publicKey } = ccf.crypto.generateEcdsaKeyPair('secp256r1')
  const did = `did:jwk:${base64url(utf8(JSON.stringify(ccf.crypto.pubPemToJwk(publicKey))))}`
  /** `changes` replace parameters of the protected header; undefined removes one. */
  function sign(subject: unknown, text = 'hello', changes: [number, unknown][] = []): Uint8Array {
    const claims = new Map([
      [1, did],
      [2, subject],
    ])
    const all = new Map<number, unknown>([[1, -7], [3, 'text/plain'], [15, claims], ...changes])
    const headerBytes = encode(new Map([...all].filter(([, value]) => value !== undefined)))
    const payload = utf8(text)
    const signed = buffer(toBeSigned(headerBytes, payload))
    const signature = new Uint8Array(ccf.crypto.sign({ name: 'ECDSA', hash: 'SHA-256' }, privateKey, signed))
    return writeSign1({ headerBytes, payload, signature })
  }
  return { did, sign }
}
