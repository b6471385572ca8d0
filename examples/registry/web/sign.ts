// Statements that a key in the browser signs. The key is the issuer: its identifier is a did:jwk.
import { base64, coseSigner, el, type Identity, publicKeyOf, utf8 } from 'kit/web'
import { claim, label } from '../src/formats/cose'

async function issuerOf(who: Identity): Promise<string> {
  const { crv, kty, x, y } = await crypto.subtle.exportKey('jwk', await publicKeyOf(who))
  const encoded = base64(utf8(JSON.stringify({ crv, kty, x, y })))
  return `did:jwk:${encoded.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')}`
}

export async function signText(who: Identity, subject: string, text: string): Promise<Uint8Array> {
  const claims = new Map<number, unknown>([
    [claim.issuer, await issuerOf(who)],
    [claim.subject, subject],
    [claim.issuedAt, Math.floor(Date.now() / 1000)],
  ])
  const headers = new Map<number, unknown>([
    [label.contentType, 'text/plain'],
    [label.kid, undefined], // the issuer is the key
    [label.claims, claims],
  ])
  return (await coseSigner(who))(utf8(text), headers)
}

/** Tells the owner of a key how members admit it. */
export function admission(who: Identity): HTMLElement {
  const command = el('pre')
  void issuerOf(who).then(issuer => {
    command.textContent = `synod proposal create --action set_registry_issuer --arg issuer=${issuer} --arg name=NAME --as MEMBER`
  })
  return el('div', {}, el('p', {}, 'Send this command to a member. The member proposes, and the others vote:'), command)
}
