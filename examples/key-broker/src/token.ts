// A nonce or a token is a text and its HMAC, which the node computes. So a stranger's request for a nonce stores nothing.
//
// Only this file verifies them, with one key and one algorithm, and before it reads any part. The text has the form of
// a JWT only because clients of Confidential Containers look for exp in it.
import { fromBase64url, toBase64url } from './bytes'
import { presentStart } from './permits'
import { failed, reading } from './refusal'
import { tokenKeys } from './store'

type Kind = 'nonce' | 'token'

/** The host sets the clock, so no rule of the broker rests on this limit. */
const SECONDS_VALID = 300

const encode = (value: object): string => toBase64url(ccf.jsonCompatibleToBuf(value))

const HEADER = encode({ alg: 'HS256', typ: 'JWT' })

export function issue(kind: Kind, claims: object): string {
  const start = presentStart()
  const key =
    tokenKeys.get(start) ?? tokenKeys.insert({ start, base64url: toBase64url(ccf.crypto.generateAesKey(256)) })
  const signed = `${HEADER}.${encode({ ...claims, aud: kind, exp: Math.floor(Date.now() / 1000) + SECONDS_VALID })}`
  return `${signed}.${toBase64url(ccf.symmetric.hmac('SHA-256', fromBase64url(key.base64url), ccf.strToBuf(signed)))}`
}

/** Returns the claims that issue has got. */
export function open<Claims>(kind: Kind, text: string): Claims {
  const key = tokenKeys.get(presentStart())
  const end = reading(kind, () => text.lastIndexOf('.'))
  const signed = reading(kind, () => ccf.strToBuf(text.slice(0, end)))
  const mac = reading(kind, () => fromBase64url(text.slice(end + 1)))
  if (!key || !ccf.symmetric.verifyHmac('SHA-256', fromBase64url(key.base64url), signed, mac)) {
    throw failed(kind, 'this service has not issued it, or has been recovered since')
  }
  const payload = text.slice(HEADER.length + 1, end)
  const claims = ccf.bufToJsonCompatible<Claims & { aud: Kind; exp: number }>(fromBase64url(payload))
  if (claims.aud !== kind) throw failed(kind, `it is a ${claims.aud}`)
  const age = Math.floor(Date.now() / 1000) - claims.exp + SECONDS_VALID
  if (age > SECONDS_VALID) throw failed(kind, `its age is ${age} seconds, and the limit is ${SECONDS_VALID}`)
  return claims
}
