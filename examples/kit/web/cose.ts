// COSE_Sign1 (RFC 9052), and as much of CBOR (RFC 8949) as is needed to write it.
import { type Bytes, bigEndian, concat, utf8 } from './bytes'
import type { Identity } from './identity'

function head(major: number, n: number): Bytes {
  if (n < 24) return Uint8Array.of((major << 5) | n)
  const power = [2 ** 8, 2 ** 16, 2 ** 32, Infinity].findIndex(limit => n < limit)
  return concat(Uint8Array.of((major << 5) | (24 + power)), bigEndian(n, 2 ** power))
}

type Pair = [key: Uint8Array, value: Uint8Array]

export const cbor = {
  int: (n: number) => (n >= 0 ? head(0, n) : head(1, -1 - n)),
  bstr: (bytes: Uint8Array) => concat(head(2, bytes.length), bytes),
  tstr: (text: string) => concat(head(3, utf8(text).length), utf8(text)),
  array: (...items: Uint8Array[]) => concat(head(4, items.length), ...items),
  map: (...pairs: Pair[]) => concat(head(5, pairs.length), ...pairs.flat()),
  tag: (n: number, item: Uint8Array) => concat(head(6, n), item),
}

export const curves: Record<string, { alg: number; hash: string }> = {
  'P-256': { alg: -7, hash: 'SHA-256' },
  'P-384': { alg: -35, hash: 'SHA-384' },
  'P-521': { alg: -36, hash: 'SHA-512' },
}

/** Signs a payload. The protected header has the algorithm (label 1), then `headers`, encoded with `cbor`. */
export async function signCose(who: Identity, headers: Pair[], payload: Uint8Array): Promise<Bytes> {
  const { array, bstr, int, map, tag, tstr } = cbor
  const { alg, hash } = curves[(who.key.algorithm as EcKeyAlgorithm).namedCurve]
  const header = bstr(map([int(1), int(alg)], ...headers))
  const signed = array(tstr('Signature1'), header, bstr(new Uint8Array()), bstr(payload))
  const signature = await crypto.subtle.sign({ name: 'ECDSA', hash }, who.key, signed)
  return tag(18, array(header, map(), bstr(payload), bstr(new Uint8Array(signature))))
}
