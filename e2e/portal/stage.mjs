// A managed service to look at: the network bank has three nodes, three members, a deployed
// application, proposals of each kind, a user, a backup and traffic with errors; the network
// treasury has one node. It serves until Ctrl-C.
//
// usage: node stage.mjs SYNOD DIR; SYNOD is the binary. DIR/stage.json has the addresses, and
// DIR the members' keys.
import { execFile, spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'

const [binary, dir] = process.argv.slice(2).map(p => resolve(p))
mkdirSync(dir, { recursive: true })
const began = Date.now()
const said = what => console.log(`${((Date.now() - began) / 1000).toFixed(1).padStart(6)} s  ${what}`)

const server = spawn(binary, ['server', '--temp', '--listen', '127.0.0.1:0', '-o', 'json'], { cwd: dir, stdio: ['ignore', 'pipe', 'inherit'] })
const info = await new Promise(ok => {
  let text = ''
  server.stdout.on('data', d => {
    text += d
    try {
      ok(JSON.parse(text))
    } catch { /* not all of it yet */ }
  })
})
process.on('SIGINT', () => server.kill('SIGINT'))
process.on('SIGTERM', () => server.kill('SIGINT'))
server.on('exit', code => process.exit(code ?? 0))

const synod = async (...args) => (await promisify(execFile)(binary, args, { cwd: dir, maxBuffer: 1 << 26 })).stdout
const who = ['alice', 'bob', 'carol']
const as = (...names) => names.flatMap(n => ['--as', n])

await Promise.all([...who, 'teller'].map(n => synod('member', 'keygen', '--name', n, ...(n === 'teller' ? ['--enc-key=false'] : []))))
const data = info.data ?? info.Data
const members = who.flatMap(n => ['--members', `{certificate:${n}_cert.pem,encryptionkey:${n}_enc_pubk.pem,identifier:${n}}`])
await synod('network', 'create', 'bank', '--node-count', '3', '--app-type', 'customImage', '--data', data, ...members)
said('the network bank serves')

const bank = JSON.parse(await synod('network', 'show', 'bank', '--data', data, '-o', 'json'))
const url = bank.properties?.appUri ?? bank.appUri
const at = ['--url', url, '--service-cert', 'service_cert.pem']
await synod('identity', 'get', '--url', url, '--out', 'service_cert.pem')
await synod('member', 'activate', ...as(...who), ...at)
said('its members are active')

const endpoint = (js_function, mode = 'readwrite', policy = 'no_auth') => ({ js_module: 'ledger.js', js_function, mode, authn_policies: [policy], forwarding_required: mode === 'readonly' ? 'sometimes' : 'always', openapi: {} })
const bundle = version => ({
  metadata: { endpoints: {
    '/accounts/{id}': { get: endpoint('balance', 'readonly'), put: endpoint('open') },
    '/transfers': { post: endpoint('transfer', 'readwrite', version > 1 ? 'user_cert' : 'no_auth'), get: endpoint('list', 'readonly') },
    ...(version > 1 ? { '/statements/{id}': { get: endpoint('statement', 'readonly', 'user_cert') } } : {}),
  } },
  modules: [{ name: 'ledger.js', module: `// version ${version}
const accounts = () => ccf.kv['public:accounts']
const key = id => ccf.strToBuf(id)
export function balance(r) {
  const v = accounts().get(key(r.params.id))
  if (!v) return { statusCode: 404, body: { error: 'no such account' } }
  return { body: { balance: Number(ccf.bufToStr(v)) } }
}
export function open(r) {
  accounts().set(key(r.params.id), ccf.strToBuf('${version * 100}'))
  return { statusCode: 204 }
}
export function transfer(r) {
  const { from, to, amount } = r.body.json()
  const have = Number(ccf.bufToStr(accounts().get(key(from))))
  if (amount > have) throw new Error('insufficient funds')
  accounts().set(key(from), ccf.strToBuf(String(have - amount)))
  accounts().set(key(to), ccf.strToBuf(String(Number(ccf.bufToStr(accounts().get(key(to)) ?? key('0'))) + amount)))
  return { body: { from, to, amount } }
}
export function list() {
  let n = 0
  accounts().forEach(() => n++)
  return { body: { accounts: n } }
}
export function statement(r) {
  return balance(r)
}
` }],
})
const proposal = async (name, actions, ...args) => {
  writeFileSync(join(dir, `${name}.json`), JSON.stringify({ actions }))
  return synod('proposal', 'create', `${name}.json`, ...args, ...at)
}
await proposal('deploy', [{ name: 'set_js_app', args: { bundle: bundle(1) } }], ...as('alice', 'bob'), '--vote')
await synod('user', 'add', 'teller_cert.pem', '--data', '{"branch":"Zürich","isAdmin":true}', ...as('alice', 'bob'), ...at)
await proposal('threshold', [{ name: 'set_recovery_threshold', args: { recovery_threshold: 3 } }], ...as('carol'))
await proposal('deploy-2', [{ name: 'set_js_app', args: { bundle: bundle(2) } }], ...as('bob'))
said('an application serves, and proposals are open')

const agent = new Agent({ keepAlive: true, rejectUnauthorized: false, maxSockets: 4 })
const call = (method, path, body) => new Promise(ok => {
  const r = request(`${url}/app${path}`, { method, agent, headers: body ? { 'content-type': 'application/json' } : {} }, response => response.resume().on('end', () => ok(response.statusCode)))
  r.on('error', () => ok(0))
  r.end(body && JSON.stringify(body))
})
let calls = 0
setInterval(() => {
  calls++
  const id = `acc-${calls % 40}`
  void call('PUT', `/accounts/${id}`)
  void call('GET', `/accounts/${id}`)
  if (calls % 9 === 0) void call('GET', '/accounts/nobody')
  if (calls % 25 === 0) void call('POST', '/transfers', { from: id, to: 'acc-1', amount: 5000 })
}, Number(process.env.EVERY ?? 250))

await synod('network', 'create', 'treasury', '--node-count', '1', '--app-type', 'sample', '--data', data, '--members', '{certificate:alice_cert.pem,identifier:alice}', '--allow-operator-share')
await synod('backup', 'create', 'bank', '--data', data).catch(e => said(`no backup: ${e.stderr}`))
writeFileSync(join(dir, 'stage.json'), JSON.stringify({ portal: info.portal ?? info.Portal, data, url, binary }))
said(`ready: ${info.portal ?? info.Portal}`)
createInterface({ input: process.stdin }).on('close', () => undefined)
