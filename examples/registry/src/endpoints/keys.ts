// The keys that sign receipts. A recovery gives the service a new key; old entries keep receipts of the old keys.
import { ccf, type KvMaps } from '@microsoft/ccf-app/global'
import { encode } from 'cborg'
import { hex, notFound } from 'kit/app'
import { pem, sha256, unbase64, utf8 } from '../bytes'
import { transaction } from '../node'
import { binary, json, scitt } from './http'

/** Each identity of the service writes this row once. It points to the row of the identity before. */
interface Endorsement {
  endorsing_key: string
  previous_version?: number
}

function endorsementIn(kv: KvMaps): Endorsement {
  const row = kv['public:ccf.internal.previous_service_identity_endorsement']?.get(new ArrayBuffer(8))
  if (!row) throw new Error('the ledger has no identity of the service')
  return ccf.bufToJsonCompatible(row)
}

/** All keys as JWK, newest first. A key's ID is the one in its receipts. */
function serviceKeys() {
  const rows = [endorsementIn(ccf.kv)]
  for (const { previous_version } of rows) {
    if (previous_version) rows.push(endorsementIn(transaction(previous_version).kv))
  }
  return rows.map(row => {
    const der = unbase64(row.endorsing_key)
    const kid = hex(sha256(der))
    return { ...ccf.crypto.pubPemToJwk(pem('PUBLIC KEY', der)), kid }
  })
}

const CURVES: Record<string, number> = { 'P-256': 1, 'P-384': 2, 'P-521': 3 }

/** COSE_Key (RFC 9053, section 7.1.1): type EC2, ID, curve, x and y. */
const coseKey = ({ kid, crv, x, y }: ReturnType<typeof serviceKeys>[number]) =>
  new Map<number, unknown>([
    [1, 2],
    [2, utf8(kid)],
    [-1, CURVES[crv]],
    [-2, unbase64(x)],
    [-3, unbase64(y)],
  ])

export const getKeys = scitt(() => binary('application/cbor', encode(serviceKeys().map(coseKey))))

export const getKey = scitt(({ pathParams }) => {
  const key = serviceKeys().find(({ kid }) => kid === pathParams.kid)
  if (!key) throw notFound('The service has no key with this ID. /.well-known/scitt-keys lists all.')
  return binary('application/cbor', encode(coseKey(key)))
})

export const getJwks = json(() => ({ body: { keys: serviceKeys() } }))
