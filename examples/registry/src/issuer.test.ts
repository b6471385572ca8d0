import './text'
import { expect, test } from 'synod:test'
import { ccf } from '@microsoft/ccf-app/global'
import { base64url, sha256, utf8 } from './bytes'
import { keyOf } from './issuer'
import { authority, certificates, issuer } from './testing/fixtures'

const { root, middle, signer, expired, notForSigning, otherRoot, ofOtherRoot, ofSigner } = certificates
const chain = [signer, middle, root]

for (const [predicate, matches] of Object.entries({
  'subject:CN:releases:O:M%C3%BCller%20%26%20S%C3%B6hne': true,
  'subject:2.5.4.3:releases': true,
  'san:email:bob%40example.com::san:dns:example.com::san:uri:https%3A%2F%2Fexample.com%2Fa': true,
  'eku:1.3.6.1.5.5.7.3.3::fulcio-issuer:login.example.com': true,
  'subject:CN:release': false,
  'subject:CN:Middle': false,
  'subject:CN:releases:C:DE': false,
  'subject:CN:%ff': false,
  'san:dns:bob%40example.com': false,
  'subject:CN:releases::eku:1.3.6.1.5.5.7.3.1': false,
  'fulcio-issuer:example.com': false,
})) {
  test(`${predicate} ${matches ? 'matches' : 'does not match'}`, () => {
    const resolve = () => keyOf({ issuer: `${authority}::${predicate}`, chain })
    if (matches) expect(resolve()).toMatch('BEGIN PUBLIC KEY')
    else expect(resolve).toThrow('does not match')
  })
}

test('the authority can be an intermediate one, but not the signer', () => {
  const named = (der: Uint8Array) => `did:x509:0:sha256:${base64url(sha256(der))}::subject:CN:releases`
  expect(keyOf({ issuer: named(middle), chain })).toBe(keyOf({ issuer, chain }))
  expect(() => keyOf({ issuer: named(signer), chain })).toThrow('lacks the certificate authority')
})

for (const [name, wrong, message] of [
  ['no chain', [], 'lacks the certificate authority'],
  ['another authority with the same name', [ofOtherRoot, otherRoot], 'lacks the certificate authority'],
  ['the authority copied to the end', [ofOtherRoot, otherRoot, root], 'does not lead'],
  ['the authority copied to the middle', [ofOtherRoot, root, otherRoot], 'does not lead'],
  ['a missing link', [signer, root], 'does not lead'],
  ['a certificate that a signer has issued', [ofSigner, signer, middle, root], 'does not lead'],
  ['an expired certificate', [expired, root], 'not valid now'],
  ['a key for another use', [notForSigning, root], 'digitalSignature'],
  ['a cut certificate', [signer.slice(0, 100), middle, root], 'does not lead'],
] as [string, Uint8Array[], string][]) {
  test(`refuses ${name}`, () => expect(() => keyOf({ issuer, chain: wrong })).toThrow(message))
}

test('a did:jwk must have a public key, and only that', () => {
  const { privateKey, publicKey } = ccf.crypto.generateEcdsaKeyPair('secp384r1')
  const resolve = (jwk: unknown) => keyOf({ issuer: `did:jwk:${base64url(utf8(JSON.stringify(jwk)))}`, chain: [] })
  expect(resolve(ccf.crypto.pubPemToJwk(publicKey))).toBe(publicKey)
  for (const wrong of [ccf.crypto.pemToJwk(privateKey), { kty: 'oct' }, null]) {
    expect(() => resolve(wrong)).toThrow('public EC key')
  }
})
