// All that runs outside the browsers: the server, whose power can fail, and the command line. main.mjs has the arguments.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { openSync, readFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { PASSPHRASE } from '../passphrase.mjs'

const [binary, dir, listen] = process.argv.slice(2)
const [address, port] = listen.split(':')

// Only the test's browser resolves this name.
export const host = 'portal.bank.test'
export const origin = `https://${host}:${port}`
export const path = name => join(dir, name)
export const file = name => readFileSync(path(name), 'utf8')

const env = {
  ...process.env,
  PATH: dirname(binary) + delimiter + process.env.PATH,
  XDG_STATE_HOME: path('state'),
  SYNOD_CONTEXT: undefined,
  SYNOD_KEY_PASSPHRASE: PASSPHRASE,
  SYNOD_SERVER: `https://${listen}`,
}
const run = async (name, args, more) => (await promisify(execFile)(name, args, { cwd: dir, env: { ...env, ...more }, maxBuffer: 1 << 26 })).stdout
export const synod = (...args) => run(binary, args)
export const json = async (...args) => JSON.parse(await synod(...args, '-o', 'json'))
export const shell = (line, variables) => run('sh', ['-ec', line], variables)

// eventually repeats a check of what sends no event, until it passes.
export async function eventually(check) {
  const end = Date.now() + Number(process.env.TIMEOUT ?? 180000)
  for (;;) {
    try {
      return await check()
    } catch (e) {
      if (Date.now() > end) throw e
      await pause(200)
    }
  }
}

const children = new Set()

// start runs a command in the background. Its errors go to NAME.log.
export function start(name, ...args) {
  const child = spawn(binary, args, { cwd: dir, env, stdio: ['ignore', 'pipe', openSync(path(`${name}.log`), 'a')] })
  children.add(child)
  child.on('exit', () => children.delete(child))
  child.stdout.resume()
  return child
}

// serve starts a command that describes itself in JSON when it is ready.
export function serve(name, ...args) {
  const child = start(name, ...args, '-o', 'json')
  let text = ''
  return new Promise((ready, failed) => {
    child.on('exit', () => failed(new Error(`${name} has ended: ${file(`${name}.log`)}`)))
    child.stdout.on('data', data => {
      text += data
      if (text.endsWith('\n}\n')) ready({ ...JSON.parse(text), child })
    })
  })
}

export async function stop(child, signal = 'SIGKILL') {
  if (child.kill(signal)) await once(child, 'exit')
}

// certificate returns the portal's certificate, which must lead to the root that other organisations install.
async function certificate() {
  const socket = connect({ host: address, port, servername: host, ca: file('synod-server/browser-ca.pem') })
  await once(socket, 'secureConnect')
  const leaf = socket.getPeerX509Certificate()
  socket.destroy()
  return leaf
}

let server

export async function powerOn() {
  const started = await serve('server', 'server', '--config', 'server.json', '--public-url', origin, '--listen', listen)
  server = { ...started, certificate: await certificate() }
  return server
}

function runs(pid) {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

// powerOff kills the server first, so that it cannot react to the end of its nodes.
async function powerOff() {
  const nodes = (await json('network', 'list')).flatMap(n => n.properties.nodes ?? [])
  await stop(server.child)
  const pids = nodes.filter(node => node.health !== 'NeedsReplacement').map(node => node.pid).filter(runs)
  for (const pid of pids) process.kill(pid, 'SIGKILL')
  await eventually(() => assert.deepEqual(pids.filter(runs), []))
}

export async function cutPower() {
  const before = server.certificate
  await powerOff()
  assert.equal((await powerOn()).certificate.fingerprint256, before.fingerprint256, 'the portal keeps its certificate')
}

export async function stopAll() {
  try {
    if (children.has(server?.child)) await powerOff()
  } finally {
    await Promise.all([...children].map(child => stop(child)))
  }
  assert.doesNotMatch(file('server.log'), /PRIVATE KEY/)
}
