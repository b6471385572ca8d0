// A program that has got the trust file of the first day, and never another. It calls through synod proxy.
import assert from 'node:assert/strict'
import { serve, stop, synod } from './machines.mjs'

let options, proxy

export async function startClient(url) {
  options = ['--context', 'none', '--url', url, '--policy', 'first-day.json', '--state', 'client.json']
  await resume()
}

async function resume() {
  proxy = await serve('client', 'proxy', '--listen', '127.0.0.1:0', ...options)
}

export async function call(path, method = 'GET') {
  const response = await fetch(proxy.url + path, { method })
  const text = await response.text()
  assert.equal(response.status, 200, text)
  return JSON.parse(text)
}

// acceptLoss runs a command that must refuse a loss, and repeats it with the number that it names.
export async function acceptLoss(...command) {
  const refusal = await synod(...command).then(output => assert.fail(`nothing to accept: ${output}`), e => e.stderr)
  assert.match(refusal, /--accept-loss \d+/)
  return synod(...command, ...refusal.match(/--accept-loss \d+/)[0].split(' '))
}

// acceptLossAndChanges is for a backup with other tables. The consent to the loss must not accept these.
export async function acceptLossAndChanges(...command) {
  const refusal = await acceptLoss(...command).then(output => assert.fail(`no changes to accept: ${output}`), e => e)
  assert.match(refusal.stderr, /--accept-changes \w+/)
  const consents = [refusal.cmd.match(/--accept-loss \d+/)[0], refusal.stderr.match(/--accept-changes \w+/)[0]]
  await synod(...command, ...consents.join(' ').split(' '))
}

export async function clientAcceptsLoss() {
  await stop(proxy.child, 'SIGINT')
  await acceptLoss('monitor', 'accept', ...options)
  await resume()
}
