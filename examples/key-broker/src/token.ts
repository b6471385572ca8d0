// Nonces and tokens are JWTs that only this service can make. So a stranger's request for a nonce stores nothing.
import { fromBase64url, toBase64url } from './bytes'
import { failed, reading } from './refusal'
import { presentStart, tokenKeys } from './store'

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
  const [header, payload, mac] = reading(kind, () => text.split('.'))
  const claimed = reading(kind, () => fromBase64url(mac))
  const signed = ccf.strToBuf(`${header}.${payload}`)
  if (!key || !ccf.symmetric.verifyHmac('SHA-256', fromBase64url(key.base64url), signed, claimed)) {
    throw failed(kind, 'this service has not issued it, or has been recovered since')
  }
  const claims = ccf.bufToJsonCompatible<Claims & { aud: Kind; exp: number }>(fromBase64url(payload))
  if (claims.aud !== kind) throw failed(kind, `it is a ${claims.aud}`)
  if (claims.exp * 1000 < Date.now()) throw failed(kind, `it is older than ${SECONDS_VALID} seconds`)
  return claims
}
