// Receipts in the files that any of Synod's programs has saved.
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 as hash } from '@noble/hashes/sha2.js'
import { type Content, concat, digestOf, equal, hex, hexDigestOf, sha256, unbase64, utf8 } from './bytes.js'
import { asText } from './cbor.js'
import { parsing, ReceiptError } from './errors.js'
import { fieldsOf, listOf, parseJSON } from './json.js'
import { checkOptions } from './options.js'
import { type Receipt, verifyCoseReceipt } from './receipt.js'
import { type JsonReceiptOptions, verifyJsonReceipt } from './receipt-json.js'

/** In bytes. A file may also have a ledger's largest entry, or a response. */
const savedMax = 32 << 20
const tagsMax = 1000
const protocol = 'LedgerEntryV1'

/** A receipt, and what its file says about it. */
type Saved = ({ cose: Uint8Array } | { json: Content }) & { ids?: unknown[]; claims?: string }
type Fields = Record<string, unknown>

/** Verifies a saved receipt, or the receipt in a saved result, without a network. Throws a ReceiptError. */
export async function verifyReceipt(content: Content, options: JsonReceiptOptions): Promise<Receipt> {
  checkOptions('verifyReceipt', options)
  const saved = parsing('the saved receipt', () => read(content))
  const receipt = await ('cose' in saved
    ? verifyCoseReceipt(saved.cose, options)
    : verifyJsonReceipt(saved.json, options))
  if (saved.ids?.some(id => (id ?? undefined) !== receipt.transactionId)) {
    throw new ReceiptError('transaction', `the receipt is for ${receipt.transactionId}, but was saved with another ID`)
  }
  if (saved.claims !== undefined && saved.claims !== receipt.claimsDigest) {
    throw new ReceiptError('claims', "the receipt's claims differ from those in its file")
  }
  return receipt
}

function objectOf(value: unknown): Fields {
  return fieldsOf(value, [], Object.keys(value ?? {}))
}

function read(content: Content): Saved {
  // A COSE message begins so, and no text does.
  if (typeof content !== 'string' && content[0] >= 0x80 && content[0] < 0xe0) return { cose: content }
  const file = objectOf(parseJSON(content, savedMax))
  if (!('status' in file)) return unwrap(file)
  const saved = unwrap(objectOf(file.receipt)) // nobody has signed the rest of a call's result
  return { ...saved, ids: [...(saved.ids ?? []), file.transactionId ?? file.transaction_id] }
}

function unwrap(file: Fields): Saved {
  if ('cose' in file) return { cose: unbase64(fieldsOf(file, ['cose']).cose) }
  if ('applicationClaims' in file) return entryOf(file)
  if (!('format' in file)) return { json: JSON.stringify(file) }
  // Up to 0.6.0, each client wrapped a receipt in its own way.
  if (file.format !== 'cose' && file.format !== 'json') throw new Error('its format is neither cose nor json')
  if ('bytes' in file) {
    fieldsOf(file, ['format', 'bytes', 'claimsDigest'], ['transactionId', 'root'])
    const receipt = file.format === 'cose' ? { cose: unbase64(file.bytes) } : { json: asText(file.bytes, 'bytes') }
    return { ...receipt, ids: [file.transactionId], claims: hexDigestOf(file.claimsDigest) }
  }
  fieldsOf(file, ['version', 'format', 'data', 'transaction_id', 'claims_digest'])
  if (file.version !== 1) throw new Error('its version is not 1')
  const receipt = file.format === 'cose' ? { cose: unbase64(file.data) } : { json: unbase64(file.data) }
  return { ...receipt, ids: [file.transaction_id], claims: hexDigestOf(file.claims_digest) }
}

/** The receipt of a ledger's entry has the entry too, from which its claims digest follows. See internal/ledgerapp/wire. */
function entryOf(file: Fields): Saved {
  fieldsOf(file, ['applicationClaims', 'receipt', 'transactionId'], ['metadata', 'state'])
  if (!['Ready', 'Committed'].includes(asText(file.state ?? 'Ready', 'state'))) throw new Error('it is not committed')
  const claim = objectOf(listOf(file.applicationClaims, 1)[0])
  let digest: Uint8Array
  if (claim.kind === 'LedgerEntry') {
    digest = entryDigest(fieldsOf(claim, ['kind', 'ledgerEntry']).ledgerEntry, file.metadata)
  } else if (claim.kind === 'ClaimDigest' && !('metadata' in file)) {
    digest = digestOf(claimOf(fieldsOf(claim, ['kind', 'digest']).digest, 'value').value)
  } else throw new Error('its claims are not those of one entry')
  // Azure's names are CCF's in camel case.
  const json = JSON.stringify(file.receipt).replace(/"\w+":/g, name =>
    name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`),
  )
  const claims = hex(sha256(Uint8Array.of(1, 0, 0, 0), sha256(utf8(protocol), digest)))
  return { json, ids: [file.transactionId], claims }
}

function claimOf(value: unknown, ...names: string[]): Fields {
  const claim = fieldsOf(value, ['protocol', ...names])
  if (claim.protocol !== protocol) throw new Error(`its claim's protocol is not ${protocol}`)
  return claim
}

function exactBytes(value: unknown): Uint8Array {
  const text = asText(value, 'a value of the entry')
  if (/\p{Surrogate}/u.test(text)) throw new Error('a text has half of a surrogate pair')
  return utf8(text)
}

function entryDigest(value: unknown, metadata: unknown): Uint8Array {
  const entry = claimOf(value, 'collectionId', 'contents', 'secretKey')
  const key = unbase64(entry.secretKey)
  if (metadata !== undefined && !equal(keyOf(metadata), key)) throw new Error('its writer, time or tags were changed')
  return sha256(...[entry.collectionId, entry.contents].map(text => hmac(hash, key, exactBytes(text))))
}

function keyOf(value: unknown): Uint8Array {
  const { salt, time, writer, tags = [] } = fieldsOf(value, ['salt', 'time', 'writer'], ['tags'])
  const key = unbase64(salt)
  if (key.length !== 32) throw new Error('the salt in its metadata does not have 32 bytes')
  const parts = ['synod entry metadata v1', writer, time, ...listOf(tags, tagsMax)].map(exactBytes)
  return hmac(hash, key, concat(parts.flatMap(part => [sizeOf(part), part])))
}

function sizeOf(part: Uint8Array): Uint8Array {
  const size = new DataView(new ArrayBuffer(8))
  size.setBigUint64(0, BigInt(part.length))
  return new Uint8Array(size.buffer)
}
