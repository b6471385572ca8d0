// The parties' machines: each is a network namespace with a home directory, in which it runs the commands of the chapter Seats.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { PASSPHRASE } from '../passphrase.mjs'

const binary = process.argv[2]
const machines = JSON.parse(process.argv[3])

const children = new Set()

export async function stop(child, signal = 'SIGKILL') {
  if (child.kill(signal)) await once(child, 'exit')
  return child.exitCode
}

// A node ends with the program that has started it.
export const stopAll = () => Promise.all([...children].map(child => stop(child)))

export function machine(name) {
  const { ip, disk, chromium, shell } = machines[name]
  const [enter, ...args] = shell
  const path = (...parts) => join(disk, ...parts)
  mkdirSync(path('tmp'), { recursive: true })
  const env = { PATH: dirname(binary) + delimiter + process.env.PATH, HOME: '/run/home', TMPDIR: '/run/home/tmp', SYNOD_KEY_PASSPHRASE: PASSPHRASE }
  const run = async (line, more) => (await promisify(execFile)(enter, [...args, line], { env: { ...env, ...more } })).stdout
  const log = () => (existsSync(path('log')) ? readFileSync(path('log'), 'utf8') : '')
  function start(line) {
    const child = spawn(enter, [...args, `exec ${line}`], { env, stdio: ['ignore', 'pipe', openSync(path('log'), 'a')] })
    children.add(child)
    child.on('exit', () => children.delete(child))
    child.stdout.resume()
    return child
  }
  // serve starts a command that describes itself in JSON when it is ready.
  function serve(line) {
    const child = start(`${line} -o json`)
    let text = ''
    return new Promise((ready, failed) => {
      child.on('exit', () => failed(new Error(`${line} has ended: ${log()}`)))
      child.stdout.on('data', data => {
        text += data
        if (text.endsWith('\n}\n')) ready({ ...JSON.parse(text), child })
      })
    })
  }
  return { name, ip, chromium, path, run, log, start, serve }
}

function party(name) {
  const own = machine(name)
  const url = `https://${own.ip}:8000`
  return { ...own, url, synod: args => own.run(`synod ${args} --as ${name} --policy trust.json --url ${url}`) }
}

export const parties = { alice: party('alice'), bob: party('bob'), carol: party('carol') }
const all = Object.values(parties)
export const urls = all.map(p => p.url)

// Only the node of Alice serves ledger files.
const filesAddress = '127.0.0.1:8002'
export const filesUrl = `https://${filesAddress}`

export function boot(p) {
  const first = p.name === 'alice' ? '--start --config watch.json' : ''
  p.seat = p.start(`synod seat run --as ${p.name}_host --policy trust.json --virtual --offer-after 1s ${first} *_party.json`)
}

export async function found() {
  const watch = { bind_address: filesAddress, enabled_operator_features: ['LedgerChunkRead'] }
  writeFileSync(parties.alice.path('watch.json'), JSON.stringify({ network: { rpc_interfaces: { watch_alice: watch } } }))
  for (const p of all) {
    await p.run(`synod seat keygen --name ${p.name} --address ${p.ip}:8000`)
    for (const other of all.filter(o => o !== p)) copyFileSync(p.path(`${p.name}_party.json`), other.path(`${p.name}_party.json`))
  }
  all.forEach(boot)
  await Promise.all(all.map(p => p.run(`synod seat found --as ${p.name} --virtual *_party.json`)))
}
