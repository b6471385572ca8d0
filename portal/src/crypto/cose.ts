// Governance messages: COSE_Sign1 with CCF's headers, prepared, signed (here or
// elsewhere), read and verified. The order of the headers is that of
// internal/crypto/cose, so that both make the same bytes to be signed.
import { decode, encodeHeader, type Header } from '../../../clients/typescript/src/cbor'
import { encodeMessage, label, parseMessage, toBeSigned } from '../../../clients/typescript/src/cose'
import { text, unbase64, utf8, type Bytes } from './bytes'
import { rawSignature } from '../../../clients/typescript/src/der'
import { parsePublicKey, publicKeyOf, type PublicKey } from './x509'

export type Kind =
  'proposal' | 'ballot' | 'withdrawal' | 'ack' | 'state_digest' | 'recovery_share' | 'succession' | 'keeper' | 'comment'

export interface Message {
  kind: Kind
  proposalId?: string
  createdAt: number // seconds since 1970
  payload: Bytes
  service?: string // SHA-256 of the service's public key, in hex: no other service takes the message
}

interface Algorithm {
  id: number
  hash: string
  size: number // bytes of r and of s
}

// By curve (RFC 9053, section 2.1).
export const algorithms: Record<string, Algorithm> = {
  'P-256': { id: -7, hash: 'SHA-256', size: 32 },
  'P-384': { id: -35, hash: 'SHA-384', size: 48 },
  'P-521': { id: -36, hash: 'SHA-512', size: 66 },
}

export interface Unsigned {
  tbs: Bytes // what is signed; a token that wants a digest gets digest()
  digest(): Promise<Bytes>
  assemble(signature: Bytes): Bytes // r‖s or DER
}

export function prepare(memberId: string, curve: string, m: Message): Unsigned {
  const alg = algorithms[curve]
  if (!alg)
    throw new Error(`Unsupported key: ${curve}. Governance messages are signed with a key on P-256, P-384 or P-521.`)
  const header: Header = new Map()
  header.set(label.algorithm, alg.id)
  header.set(label.kid, utf8(memberId))
  header.set('ccf.gov.msg.created_at', m.createdAt)
  header.set('ccf.gov.msg.type', m.kind)
  if (m.proposalId) header.set('ccf.gov.msg.proposal_id', m.proposalId)
  if (m.service) header.set('synod.gov.service', m.service)
  const headerBytes = encodeHeader(header)
  const tbs = toBeSigned(headerBytes, m.payload)
  return {
    tbs,
    digest: async () => new Uint8Array(await crypto.subtle.digest(alg.hash, tbs)),
    assemble: sig => encodeMessage({ headerBytes, payload: m.payload, signature: coseSignature(sig, alg.size) }),
  }
}

export async function sign(key: CryptoKey, memberId: string, m: Message): Promise<Bytes> {
  const curve = (key.algorithm as EcKeyAlgorithm).namedCurve
  const u = prepare(memberId, curve, m)
  const sig = await crypto.subtle.sign({ name: 'ECDSA', hash: algorithms[curve]!.hash }, key, u.tbs)
  return u.assemble(new Uint8Array(sig))
}

export interface Parsed {
  memberId: string
  kind: string
  proposalId?: string
  createdAt?: number
  service?: string
  payload: Bytes
  delegation?: Bytes // if a keeper has signed: the member's message that names it
  header: Bytes
  signature: Bytes
}

export function parse(b: Bytes): Parsed {
  const { headerBytes, payload, signature } = parseMessage(b)
  return { ...parseParts(headerBytes, payload), signature }
}

// parseUnsigned reads the bytes that are signed.
export function parseUnsigned(tbs: Bytes): Omit<Parsed, 'signature'> {
  const [, header, , payload] = decode(tbs) as unknown[]
  return parseParts(header, payload)
}

function parseParts(header: unknown, payload: unknown): Omit<Parsed, 'signature'> {
  if (!(header instanceof Uint8Array) || !(payload instanceof Uint8Array)) throw new Error('not a COSE_Sign1 message')
  const h = decode(header as Bytes)
  if (!(h instanceof Map)) throw new Error('no protected header')
  const kid = h.get(label.kid)
  const kind = h.get('ccf.gov.msg.type')
  const proposalId = h.get('ccf.gov.msg.proposal_id')
  const createdAt = h.get('ccf.gov.msg.created_at')
  const service = h.get('synod.gov.service')
  const delegation = h.get('synod.gov.delegation')
  if (!(kid instanceof Uint8Array) || (kind !== undefined && typeof kind !== 'string'))
    throw new Error('not a governance message')
  return {
    memberId: text(kid),
    kind: kind ?? '',
    payload: payload as Bytes,
    header: header as Bytes,
    delegation: delegation instanceof Uint8Array ? (delegation as Bytes) : undefined,
    service: typeof service === 'string' ? service : undefined,
    proposalId: typeof proposalId === 'string' ? proposalId : undefined,
    createdAt: typeof createdAt === 'number' ? createdAt : undefined,
  }
}

// verify checks a message by the certificate of the member who is to have
// signed it; it does not compare the member's ID.
export async function verify(b: Bytes, signer: PublicKey): Promise<Parsed> {
  const m = parse(b)
  const alg = algorithms[signer.algorithm]
  if (!alg) throw new Error(`unsupported key: ${signer.algorithm}`)
  const tbs = toBeSigned(m.header, m.payload)
  const good = await crypto.subtle.verify(
    { name: 'ECDSA', hash: alg.hash },
    await publicKeyOf(signer),
    m.signature,
    tbs,
  )
  if (!good) throw new Error('the signature is not by this certificate')
  return m
}

// verifyMemberOrKeeper also accepts a key that the member has named as its keeper. It cannot know of a revocation.
export async function verifyMemberOrKeeper(b: Bytes, member: PublicKey): Promise<Parsed> {
  const { delegation, memberId } = parse(b)
  if (!delegation) return verify(b, member)
  const named = await verify(delegation, member)
  const { version, key } = JSON.parse(text(named.payload)) as { version?: number; key?: string }
  if (named.kind !== 'keeper' || named.memberId !== memberId || version !== 1 || !key)
    throw new Error('the member has not named this keeper')
  return verify(b, parsePublicKey(unbase64(key)))
}

// coseSignature returns r‖s of 2 × size bytes. Key stores give either that, or a pair in DER.
export function coseSignature(sig: Uint8Array, size: number): Bytes {
  const bytes = new Uint8Array(sig)
  const raw = bytes.length === 2 * size ? bytes : rawSignature(bytes, size)
  if (!raw) throw new Error('neither r‖s nor a DER signature')
  return raw
}
