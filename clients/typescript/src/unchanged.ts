// Recognizes the one case in which a trust file leaves the verifier nothing to decide: the file names no code, and
// the service still has its key, its members and its history, on virtual nodes. Then all rests on that key, as with
// a pin. Nothing here refuses or warns: whatever is not exactly so goes to the verifier.
// internal/trust/testdata/unchanged.json holds both to that.
import { type Bytes, base64, decodePEM, digestOf, hex, sha256, textOf, unbase64, utf8 } from './bytes.js'
import type { Reply } from './http.js'
import { fieldsOf, listOf, parseJSON } from './json.js'
import { Again } from './retry.js'
import { parseProof, parseRoot, type SignedRoot, sizeOf, verifyConsistency, verifyRoot } from './root.js'
import { type Accepted, membersOf, type State } from './state.js'
import { Certificate, fingerprint } from './x509.js'

const [membersMax, nodesMax] = [500, 1000]
const day = 86_400_000
const notice = 30 * day
const [digest, measurement] = ['"[0-9a-f]{64}"', '"Insecure hard-coded virtual measurement v1"']
const virtualEvidence = new RegExp(`^\\{"host_data":${digest},"measurement":${measurement},"report_data":"(.{44})"\\}$`)
const noHardware =
  '{"sgx":{"measurements":[]},"snp":{"hostData":{},"measurements":[],"tcbVersions":{},"uvmEndorsements":{}},'
const virtualCode = new RegExp(
  `^"virtual":\\{"hostData":\\[${digest}(,${digest})*\\],"measurements":\\[${measurement}\\]\\}\\}$`,
)

/** The result of typeof for each field. */
type Shape = { [name: string]: Shape | 'string' | 'number' | 'boolean' | 'any' }

// What the verifier reads of a member and of the service. It warns if one of these has another type.
const memberShape: Shape = {
  memberId: 'string',
  status: 'string',
  memberData: 'any',
  certificate: 'string',
  publicEncryptionKey: 'string',
  recoveryRole: 'string',
  keeper: { key: 'string', since: 'number', revoked: 'number' },
  admitted: 'boolean',
}
const infoShape: Shape = {
  status: 'string',
  certificate: 'string',
  recoveryCount: 'number',
  configuration: {
    recoveryThreshold: 'number',
    maximumNodeCertificateValidityDays: 'number',
    maximumServiceCertificateValidityDays: 'number',
    recentCoseProposalsWindowSize: 'number',
  },
  coseOnlySignatures: { chosen: 'boolean' },
}

type Get = (path: string) => Promise<Pick<Reply, 'status' | 'body'>>
type Fields = Record<string, unknown>

export interface Question {
  policy: Bytes
  /** The certificate of the connection, in PEM. A browser has none. */
  peer?: string
  state?: State
  linked: boolean
  now: number
}

interface Consortium {
  key: string
  /** The key of each member, and that of its keeper. */
  signers: string[]
  shareholders: unknown
  floor: SignedRoot
}

/** Returns undefined if the verifier must decide. */
export async function unchanged(question: Question, get: Get): Promise<Accepted | undefined> {
  const { policy, peer, state, linked, now } = question
  try {
    const file = await consortiumOf(policy)
    const previous = state?.previous ?? []
    // Nobody has signed the state, so it can only send the case to the verifier.
    if (state) {
      need(fingerprint(state.service_certificate) === file.key && !previous.includes(file.key))
      need(!state.hardware && !membersOf(state.service_certificate))
    }
    const node = Certificate.fromPEM(peer ?? '')
    const service = await serviceOf(await json(get, '/node/network'), file.key, node, now)
    await needVirtual(get, node)
    await needSameMembers(get, file)
    const floor = state && linked ? undefined : await rootAfter(get, file.floor, service)
    return { service_certificate: service.pem, previous, hardware: false, matched: file.key, floor }
  } catch (error) {
    if (error instanceof Again) throw error
    return undefined
  }
}

function need(condition: unknown): asserts condition {
  if (!condition) throw new Error('the verifier must decide')
}

async function body(get: Get, path: string): Promise<Bytes> {
  const reply = await get(path)
  need(reply.status === 200)
  return reply.body
}

const json = async (get: Get, path: string) => documentOf(await body(get, path))

function documentOf(bytes: Bytes): Fields {
  need(bytes[0] === '{'.charCodeAt(0)) // no byte-order mark
  return parseJSON(bytes) as Fields
}

/** The verifier also reads these fields in upper case, so an object may have them only as they are spelled here. */
function needSpelling(value: object, names: string[]): void {
  const fold = (name: string) => name.toUpperCase().toLowerCase()
  need(Object.keys(value).every(name => names.includes(name) || !names.map(fold).includes(fold(name))))
}

const withoutStrings = (bytes: Bytes) => textOf(bytes).replace(/"[^"\\]*(?:\\.[^"\\]*)*"/g, '')

async function governance(get: Get, resource: string): Promise<Fields> {
  const bytes = await body(get, `/gov/service/${resource}?api-version=2024-07-01`)
  const found = documentOf(bytes)
  need(!/-|\d[.eE]/.test(withoutStrings(bytes))) // the verifier's counts have only digits
  return found
}

/** Each field may also be missing or null. */
function needShape(value: unknown, shape: Shape): void {
  need(typeof value === 'object' && value !== null && !Array.isArray(value))
  needSpelling(value, Object.keys(shape))
  for (const [name, kind] of Object.entries(shape)) {
    const field = (value as Fields)[name] ?? null
    if (field === null || kind === 'any') continue
    if (typeof kind === 'object') needShape(field, kind)
    else need(kind === 'number' ? Number.isSafeInteger(field) : typeof field === kind)
  }
}

async function selfSigned(text: unknown): Promise<Certificate> {
  need(typeof text === 'string')
  const certificate = Certificate.fromPEM(text)
  need(certificate.pem === text && (await certificate.isSignedBy(certificate.key)))
  return certificate
}

/** Reads a trust file that has only what synod trust write puts there by itself. */
async function consortiumOf(policy: Bytes): Promise<Consortium> {
  const whole = fieldsOf(documentOf(policy), ['format', 'service_keys', 'consortium'])
  // JSON.parse reads 2.0 as 2, and the verifier refuses it. This also excludes null.
  need(/^[\s\d{}[\]:,]*$/.test(withoutStrings(policy)))
  const required = ['service_certificate', 'members', 'threshold', 'floor', 'shareholders']
  const file = fieldsOf(whole.consortium, required, ['open_proposals'])
  const serviceCertificate = await selfSigned(file.service_certificate)
  const key = serviceCertificate.key.fingerprint
  need(whole.format === 'synod attestation policy 1')
  need(JSON.stringify(whole.service_keys) === JSON.stringify([{ value: key }]))
  const members = listOf(file.members, membersMax).map(member => fieldsOf(member, ['key'], ['keeper', 'comment']))
  for (const member of members) {
    need(typeof (member.comment ?? '') === 'string')
    digestOf(member.key)
    digestOf(member.keeper ?? member.key)
  }
  need(new Set(members.map(member => member.key)).size === members.length)
  need(typeof file.threshold === 'number' && members.length / 2 < file.threshold && file.threshold <= members.length)
  for (const proposal of listOf(file.open_proposals ?? [], Infinity)) digestOf(proposal) // an open activation is no digest
  const floor = await verifyRoot(parseRoot(file.floor), { serviceCertificate })
  const signers = members.map(member => `${member.key} ${member.keeper ?? ''}`)
  return { key, signers, shareholders: file.shareholders, floor }
}

/** Returns the present certificate of the open service whose node the peer is. */
async function serviceOf(network: Fields, key: string, node: Certificate, now: number): Promise<Certificate> {
  needSpelling(network, ['service_certificate', 'service_status', 'pq_service_certificate'])
  const service = await selfSigned(network.service_certificate)
  need(service.key.fingerprint === key && !node.isCA && (await node.isSignedBy(service.key)))
  need(network.service_status === 'Open' && !('pq_service_certificate' in network))
  for (const [begin, end] of [service.validity, node.validity]) {
    const warned = end - (end - begin <= day ? (end - begin) / 3 : notice) // the verifier warns from then on
    need(begin <= now && now < warned)
  }
  return service
}

async function needVirtual(get: Get, node: Certificate): Promise<void> {
  need(virtualNode(await json(get, '/node/attestations/self')) === node.key.fingerprint)
  const { attestations } = fieldsOf(await json(get, '/node/attestations'), ['attestations'])
  need(listOf(attestations, nodesMax).map(virtualNode).length > 0)
  const joinPolicy = exactText(await body(get, '/gov/service/join-policy?api-version=2024-07-01'))
  need(joinPolicy.startsWith(noHardware) && virtualCode.test(joinPolicy.slice(noHardware.length)))
}

const exactText = (bytes: Bytes) => new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)

/** Returns the ID of a node with virtual evidence for its own key. */
function virtualNode(value: unknown): string {
  const node = fieldsOf(value, ['node_id', 'format', 'raw', 'endorsements'], ['measurement'])
  const id = digestOf(node.node_id)
  const evidence = virtualEvidence.exec(exactText(unbase64(node.raw)))
  need(evidence?.[1] === base64(id) && node.format === 'Insecure_Virtual' && node.endorsements === '')
  return hex(id)
}

interface Listed {
  certificate: string
  memberData?: { is_operator?: unknown } | null
  keeper?: { key?: string; revoked?: number } | null
  publicEncryptionKey?: string | null
  recoveryRole?: string
}

async function needSameMembers(get: Get, file: Consortium): Promise<void> {
  const { value } = fieldsOf(await governance(get, 'members'), ['value'])
  const [signers, holders]: string[][] = [[], []]
  for (const member of listOf(value, Infinity) as Listed[]) {
    needShape(member, memberShape)
    const key = Certificate.fromPEM(member.certificate).key.fingerprint
    const isOperator = member.memberData?.is_operator ?? false
    need(typeof isOperator === 'boolean' && !member.keeper?.revoked)
    if (!isOperator) signers.push(`${key} ${member.keeper?.key ?? ''}`)
    if (!member.publicEncryptionKey) continue
    const der = decodePEM('PUBLIC KEY', member.publicEncryptionKey)
    need(der)
    holders.push(`${key} ${member.recoveryRole} ${hex(sha256(der))}\n`)
  }
  need(signers.sort().join() === file.signers.sort().join())
  const info = await governance(get, 'info')
  needShape(info, infoShape)
  const configuration = info.configuration as Fields
  const threshold = configuration.recoveryThreshold
  need(typeof threshold === 'number')
  need(hex(sha256(utf8(`${threshold}\n${holders.sort().join('')}`))) === file.shareholders)
}

async function rootAfter(get: Get, floor: SignedRoot, serviceCertificate: Certificate): Promise<SignedRoot> {
  const newest = await json(get, `/node/root?since=${sizeOf(floor)}`)
  needSpelling(newest, ['root', 'proof'])
  const root = await verifyRoot(parseRoot(newest.root), { serviceCertificate })
  need(sizeOf(root) >= sizeOf(floor))
  verifyConsistency(floor, root, parseProof(newest.proof ?? []))
  return root
}
