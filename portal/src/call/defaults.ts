// What the console assumes about a request, and what it advises when an endpoint refuses the caller.
import type { Endpoint } from '../changes/bundle'
import type { Operation } from './openapi'

// signsByDefault prefers the certificate. An application decides what a signed message must cover, and the console
// cannot know that. endpoint is undefined for a native application.
export const signsByDefault = (o: Operation, endpoint?: Endpoint) =>
  o.schemes.includes('user_cose_sign1') && !endpoint?.takesCertificate

// adviceOnRefusal is for the status 401.
export function adviceOnRefusal(wasSigned: boolean, endpoint?: Endpoint): string {
  if (!wasSigned) return 'The endpoint does not accept this caller. Choose another one, or add a user’s key.'
  const next = endpoint?.takesCertificate
    ? 'The endpoint also takes a certificate: turn the signature off under More options.'
    : 'The application decides what the body and the type of the message must be.'
  return `The endpoint does not accept this signed message, or its signer. ${next}`
}
