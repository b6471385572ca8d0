// Every command line that a page shows. A page can show a Command only, and only this
// file makes one: no page names a command that does not exist. commands.samples.ts has an
// example of each, and internal/cli/portal_test.go runs the examples.
import { hex, utf8 } from './crypto/bytes'
import { plain } from './ui/format'

declare const made: unique symbol

// Command is one or more lines for a POSIX shell. Files that only the user has are named
// as synod writes them: member0_privk.pem, service_cert.pem.
export type Command = string & { readonly [made]: true }

const command = (...lines: string[]) => lines.join('\n') as Command

// quote writes a value so that a shell reads it as one word, and no command as an option. Values can come
// from the managed service, with any type. A terminal obeys control characters also between quotes, and
// fish a backslash.
export function quote(value: string | number | boolean): string {
  const s = plain(String(value)).replace(/^-|[\t\n]/g, '\ufffd')
  return /^[\w./:@+][\w./:@=+-]*$/.test(s) ? s : `'${s.replace(/['\\]/g, `'\\$&'`)}'`
}

interface Ref {
  group: string
  name: string
}

const group = (n: Ref) => `--resource-group ${quote(n.group)}`
const network = (n: Ref) => `${quote(n.name)} ${group(n)}`

// An address is undefined until the network has one.
const origin = (url: string | undefined) => (url && /^https:\/\/[\w.:[\]-]+$/.test(url) ? url : 'https://ADDRESS')
const address = (url: string | undefined) => quote(origin(url))
const service = (url: string | undefined) => `--url ${address(url)} --service-cert service_cert.pem`
const signed = (url: string | undefined) => `--as member0 ${service(url)}`

// Managed networks.

export const createNetwork = (n: Ref) => command(`synod network create ${network(n)} --file ${quote(`${n.name}.json`)}`)
export const attachNetwork = (n: Ref, urls: string[], filesUrl: string) =>
  command(
    `synod network attach ${network(n)} --policy trust.json --url ${(urls.length ? urls : ['']).map(address).join(',')}${filesUrl && ` --files-url ${address(filesUrl)}`}`,
  )
export const scale = (n: Ref, nodeCount: number) =>
  command(`synod network update ${network(n)} --node-count ${quote(nodeCount)}`)
export const setRunning = (n: Ref, state: 'Active' | 'Paused') =>
  command(`synod network update ${network(n)} --running-state ${quote(state)}`)
export const setDeleteProtection = (n: Ref, on: boolean) =>
  command(`synod network update ${network(n)} --delete-protection=${quote(on)}`)
export const deleteNetwork = (n: Ref, skipBackup: boolean) =>
  command(`synod network delete ${network(n)}${skipBackup ? ' --skip-final-backup' : ''} --yes`)
export const recoverNetwork = (n: Ref) => command(`synod network recover ${network(n)} --yes`)
export const replaceNode = (n: Ref, ordinal: number, force = false) =>
  command(`synod network nodes replace ${quote(n.name)} ${quote(ordinal)} ${group(n)}${force ? ' --force' : ''}`)
export const invite = (n: Ref, organisation: string, role: string) =>
  command(`synod network invite ${quote(n.name)} ${quote(organisation)} --role ${quote(role)} ${group(n)}`)
export const join = (link: string) => command(`synod network join ${quote(link)} --as member0 --server-ca ca.pem`)
export const createBackup = (n: Ref) => command(`synod backup create ${network(n)}`)
export const scheduleBackups = (n: Ref, p: { every: string; keep: number; continuous: boolean; target?: string }) =>
  command(
    `synod backup schedule ${network(n)} --every ${quote(p.every || '0')} --keep ${quote(p.keep)} --continuous=${quote(p.continuous)}${p.target ? ` --to ${storeOf(p) ? quote(p.target) : 'ADDRESS'}` : ''}`,
  )
export interface Stored {
  share: string
  target?: string
}
// storeOf names a store of the server's configuration. Only the server knows the address of any other.
export const storeOf = (b: Pick<Stored, 'target'>) => (b.target?.startsWith('store:') ? b.target : undefined)
const from = (b: Stored) => (storeOf(b) ? ` --from ${quote(b.target!)}` : '')
export const restoreBackup = (n: Ref, b: Stored, inPlace: boolean) =>
  command(
    `synod backup restore ${quote(n.name)} ${quote(b.share)} ${group(n)}${from(b)}${inPlace ? ' --in-place' : ''}`,
  )
export const testBackup = (n: Ref, b: Stored) =>
  command(`synod backup test ${quote(n.name)} ${quote(b.share)} ${group(n)}${from(b)}`)
export const deleteBackup = (n: Ref, b: Stored) =>
  command(`synod backup delete ${quote(storeOf(b) ?? n.name)} ${quote(b.share)} --yes`)
export const startUpgrade = (n: Ref, release: string) =>
  command(`synod upgrade start ${quote(n.name)} ${quote(release)} ${group(n)}`)
export const showOperation = (id: string) => command(`synod operation show ${quote(id)}`)
export const cancelOperation = (id: string) => command(`synod operation cancel ${quote(id)}`)
export const followLogs = (n: Ref, tag = '') =>
  command(`synod logs ${network(n)} --follow${tag && ` --tag ${quote(tag)}`}`)
export const networkMetrics = (n: Ref, range: string) =>
  command(`synod network metrics ${network(n)} --range ${quote(range)}`)
export const signIn = () => command('synod portal')
// server is the address of the managed service: scheme, host and port.
export const signInWithKey = (server: string) =>
  command(`synod portal --as member0 --server ${quote(server)} --server-ca ca.pem`)
export const localPortal = (server: string) => command(`synod portal --connect ${quote(server)} --server-ca ca.pem`)
export const metrics = (server: string) =>
  command(`curl --cacert ca.pem --header "Authorization: Bearer $(cat token)" ${quote(server)}/metrics`)

// Governance.

export const createProposal = (url?: string) => command(`synod proposal create proposal.json ${signed(url)}`)
export const listProposals = (url?: string) => command(`synod proposal list ${service(url)}`)
export const watchProposals = (url?: string) => command(`synod proposal watch ${service(url)}`)
export const diffProposal = (url: string | undefined, id: string) =>
  command(`synod proposal diff ${quote(id)} ${service(url)}`)
export const vote = (url: string | undefined, id: string) =>
  command(`synod proposal vote ${quote(id)} --ballot ballot.js ${signed(url)}`)
export const replaceKey = (url: string | undefined, id: string) =>
  command(`synod member replace ${quote(id)} NEW_cert.pem ${signed(url)}`)
export const withdraw = (url: string | undefined, id: string) =>
  command(`synod proposal withdraw ${quote(id)} ${signed(url)}`)
export const activate = (url?: string) => command(`synod member activate ${signed(url)}`)
export const takeShares = (url?: string) => command(`synod member take-shares ${signed(url)}`)
export const addTokenIssuer = (url?: string) =>
  command(`synod jwt add https://login.example.com --audience notes --jwks keys.json ${signed(url)}`)
export const makeUser = () => command('synod user keygen --name user0')
export const renewUser = (url?: string) => command(`synod user renew user0 ${signed(url)}`)
export const lintConstitution = () => command('synod constitution lint constitution.js')
export const openRecovered = (url?: string) =>
  command(`synod recovery open --previous-identity previous_cert.pem ${signed(url)}`)
export const submitShare = (url?: string) => command(`synod recovery share submit ${signed(url)}`)
export const signSuccession = (url?: string) =>
  command(`synod trust sign --previous-identity previous_cert.pem ${signed(url)}`)
export const recoveryStatus = (url?: string) => command(`synod recovery status ${service(url)}`)
// sign signs a prepared message with a key in a file, as an HSM's own tool does.
export const sign = (curve: string) =>
  command(
    `openssl dgst -sha${({ 'P-256': 256, 'P-521': 512 } as Record<string, number>)[curve] ?? 384} -sign member0_privk.pem request.tbs | base64`,
  )

// convertKey writes a private key in the format that openKeyFile reads.
export const convertKey = () => command('openssl pkcs8 -topk8 -in key.pem -out member.pem')

// Recoveries and keepers.

export const approveRecovery = (url?: string) => command(`synod recovery approve ${signed(url)}`)
export const importSeen = () => command('synod recovery import seen.json')
export const listOffers = (url?: string) => command(`synod recovery offers --url ${address(url)}`)
// Hosting says what vouches for a recovering node: its hardware, or on virtual nodes, whoever has started it.
export type Hosting = 'hardware' | 'operator' | 'seats' | 'member'
export function approveOffer(url: string | undefined, by: Hosting, seats: string[]) {
  const files = by === 'seats' ? seats.map(seat => `${seat}_host_cert.pem`) : by === 'member' ? ['host_cert.pem'] : []
  const hosts = files.map(file => ` --host ${quote(file)}`).join('')
  return command(`synod recovery approve --as key.pem --policy trust.json --url ${address(url)}${hosts}`)
}
function keeperSetup(flags: string, url: string | undefined, by: Hosting) {
  const host = by === 'operator' ? ' --host operator' : by === 'member' ? ' --host host_cert.pem' : ''
  return command(`synod keeper setup ${flags} --dir keeper --url ${address(url)}${host}`)
}
export const setUpKeeper = (url: string | undefined, by: Hosting) =>
  keeperSetup('--as member0 --policy trust.json', url, by)
export const setUpKeeperFromFile = (url: string | undefined, by: Hosting) =>
  keeperSetup(`--from keeper.pem${by === 'hardware' ? ' --policy policy.json' : ''}`, url, by)
export const runKeeper = () => command('synod keeper run --dir keeper')
export const keeperStatus = (url?: string) => command(`synod keeper status ${service(url)}`)
export const revokeKeeper = (url?: string) => command(`synod keeper revoke ${signed(url)}`)

// Applications.

export const buildApp = () => command('synod app build app --out bundle.json')
export const verifyApp = (url: string | undefined, challenge: string, id?: string) =>
  command(`synod app verify .${id ? ` --proposal ${quote(id)}` : ''} --challenge ${quote(challenge)} ${service(url)}`)
export const publishStatement = (url: string | undefined, id: string) =>
  command(`synod app verify . --proposal ${quote(id)} ${signed(url)}`)
export const comment = (url: string | undefined, id: string) =>
  command(`synod proposal comment ${quote(id)} 'Your comment' ${signed(url)}`)
export const callJobs = (url?: string) => command(`synod app jobs --policy trust.json --url ${address(url)}`)
export const deployApp = (url?: string) => command(`synod app deploy app ${signed(url)}`)

// callEndpoint calls an endpoint, written as endpointsOf does.
export function callEndpoint(endpoint: string, url: string | undefined): Command {
  const [, method = 'GET', path = '', how = ''] = /^(\S+) (.*) → (.*)$/s.exec(endpoint) ?? []
  const policies = how.split(', ').at(-1)!
  const who = /^anybody$|no_auth|jwt/.test(policies) ? '' : ' --cert user0_cert.pem --key user0_privk.pem'
  const token = /jwt/.test(policies) ? ' --header "Authorization: Bearer $TOKEN"' : ''
  const request = method === 'GET' ? '' : ` --request ${quote(method)}`
  const body = method === 'GET' || method === 'DELETE' ? '' : ` --header 'content-type: application/json' --data '{}'`
  const target = path.replace(/[^!-~]/gu, c => hex(utf8(c)).replace(/../g, '%$&'))
  const glob = /[[,]/.test(path) ? ' --globoff' : '' // curl would read a list of addresses
  return command(
    `curl --cacert service_cert.pem${who}${token}${request}${body}${glob} ${quote(`${origin(url)}/app${target}`)}`,
  )
}

// Ledgers.

export const appendAndList = (url?: string) =>
  command(`synod entry append Hello ${signed(url)}`, `synod entry list ${signed(url)}`)
export const verifyEntry = () => command('synod entry verify receipt.json --service-cert service_cert.pem')
export const verifyExport = () => command('synod entry verify --help')
export const verifyFile = () =>
  command('synod entry verify-file contract.pdf --receipt receipt.json --service-cert service_cert.pem')

// Checks.

export const getIdentity = (url?: string) => command(`synod identity get --url ${address(url)} --out new_cert.pem`)
export const verifyIdentity = (url?: string) => command(`synod identity verify ${service(url)} --policy policy.json`)
export const verifyEvidence = () => command('synod attest verify report.json --policy policy.json')
export const writePolicy = (url?: string) => command(`synod attest policy ${address(url)} --out policy.json`)
export const auditService = () =>
  command(`synod identity audit ${address(undefined)} --record audit.json --consistency-only`)
export const verifyReceipt = () => command('synod receipt verify receipt.json --service-cert service_cert.pem')
export const verifyLedger = () => command('synod ledger verify ledger --service-cert service_cert.pem')
export const verifyGovernance = () => command('synod ledger verify ledger --governance --service-cert service_cert.pem')
export const showEntry = (txid: string) =>
  command(`synod ledger show ledger ${quote(txid)} --service-cert service_cert.pem`)
