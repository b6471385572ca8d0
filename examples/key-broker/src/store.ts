// The tables. All but the workloads are private: the ledger has them only encrypted.
import { type DecodedRequest, table } from 'synod:db'
import type { Permitted } from './permits'
import { Refusal } from './refusal'

/** What set_workload has stored. */
export interface Workload extends Permitted {
  name: string
  secrets: string[]
  platform: string
  measurement: string
  hostData: string
  digest: string
  policy: EvidencePolicy
  proposal: string
}

export interface SecretName {
  organisation: string
  type: string
  tag: string
}

interface Secret extends SecretName {
  /** Random. It tells a secret from an earlier one with the same name. */
  version: string
  base64url: string
}

interface Grant extends SecretName, Permitted {
  /** Of a workload. */
  digest: string
  user: string
  /** For the sum. A sum by a function would not be ready after each change of this file. */
  count: 1
}

interface Release {
  organisation: string
  number: number
  /** The JSON whose digest is in the transaction's receipt. */
  claim: string
}

export const keyOf = ({ organisation, type, tag }: SecretName): [string, string, string] => [organisation, type, tag]

export const pathOf = (name: SecretName): string => keyOf(name).join('/')

export function secretNamedIn({ pathParams: { organisation, type, tag } }: DecodedRequest): SecretName {
  const name = { organisation, type, tag }
  if (!keyOf(name).every(part => /^\w[\w.-]{0,62}$/.test(part))) {
    throw new Refusal(
      400,
      'InvalidInput',
      `The path is ${JSON.stringify(pathOf(name))}, but each part needs 1 to 63 letters, digits, ".", "_" and "-".`,
    )
  }
  return name
}

export const secrets = table<Secret>('key-broker.secrets', { key: keyOf })

export const grants = table<Grant>('key-broker.grants', {
  key: grant => [...keyOf(grant), grant.digest],
  sums: { given: { by: ['organisation'], of: 'count' } },
})

export const releases = table<Release>('key-broker.releases', { key: row => [row.organisation, row.number] })

export const endorsements = table<{ name: string; base64url: string }>('key-broker.endorsements', { key: ['name'] })

/** A nonce gets a row when a workload has attested with it. */
export const usedNonces = table<{ id: string }>('key-broker.nonces', { key: ['id'] })

/** The keys that authenticate nonces and tokens. */
export const tokenKeys = table<{ start: string; base64url: string }>('key-broker.token-keys', { key: ['start'] })

/** Also those that are not in force. */
export function allWorkloads(): Workload[] {
  const all: Workload[] = []
  ccf.kv['public:ccf.gov.key-broker.workloads'].forEach(row => {
    all.push(ccf.bufToJsonCompatible<Workload>(row))
  })
  return all.sort((a, b) => (a.name < b.name ? -1 : 1))
}
