// Ann signs in at an OpenID Connect issuer, which this script runs on the loopback interface.
//
// usage: node signin.mjs SYNOD DIR; SYNOD is the binary, DIR an empty directory
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { check, kept, launch, look as pictures, open } from './browser.mjs'

const [binary, dir] = process.argv.slice(2)
const look = process.env.SHOTS ? pictures : check
const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
const part = v => Buffer.from(JSON.stringify(v)).toString('base64url')
let asked // the request that the issuer's page was opened with

const issuer = createServer(async (r, w) => {
  const at = new URL(r.url, url)
  const json = v => w.setHeader('content-type', 'application/json').end(JSON.stringify(v))
  if (at.pathname === '/.well-known/openid-configuration') {
    return json({ issuer: url, jwks_uri: `${url}/keys`, authorization_endpoint: `${url}/authorize`, token_endpoint: `${url}/token`, id_token_signing_alg_values_supported: ['RS256'] })
  }
  if (at.pathname === '/keys') return json({ keys: [{ ...publicKey.export({ format: 'jwk' }), alg: 'RS256', use: 'sig', kid: 'k' }] })
  if (at.pathname === '/authorize') {
    asked = at.searchParams
    const back = response => `${asked.get('redirect_uri')}?${new URLSearchParams({ ...response, state: asked.get('state') })}`.replaceAll('&', '&amp;')
    return w.setHeader('content-type', 'text/html').end(`<!doctype html><title>Issuer</title><a href="${back({ code: 'c' })}">Continue as Ann</a> <a href="${back({ error: 'access_denied' })}">Decline</a>`)
  }
  let form = ''
  for await (const d of r) form += d
  const challenge = createHash('sha256').update(new URLSearchParams(form).get('code_verifier') ?? '').digest('base64url')
  if (at.pathname !== '/token' || challenge !== asked.get('code_challenge')) return w.writeHead(400).end('{"error":"invalid_grant"}')
  const now = Math.floor(Date.now() / 1000)
  const signed = `${part({ alg: 'RS256', kid: 'k' })}.${part({ iss: url, sub: 'ann-1', aud: 'portal', iat: now, exp: now + 300, nonce: asked.get('nonce'), name: 'Ann Smith', email: 'ann@example.com', email_verified: true })}`
  json({ id_token: `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}` })
})
await new Promise(ok => issuer.listen(0, '127.0.0.1', ok))
const url = `http://127.0.0.1:${issuer.address().port}`

writeFileSync(join(dir, 'config.json'), JSON.stringify({ oidc: { issuer: url, audience: 'api', clientId: 'portal', name: 'Example' } }))
const data = join(dir, 'data')
const server = spawn(binary, ['server', '--data', data, '--config', join(dir, 'config.json'), '--listen', '127.0.0.1:0', '-o', 'json'], { cwd: dir, stdio: ['ignore', 'pipe', 'inherit'] })
const info = await new Promise(ok => {
  let text = ''
  server.stdout.on('data', d => {
    text += d
    try {
      ok(JSON.parse(text))
    } catch { /* not all of it yet */ }
  })
})
const { origin } = new URL(info.portal ?? info.Portal)
const browser = await launch()
const s = await open(browser, origin)
s.expected.push(new RegExp(`request to ${url}`), /favicon/)
const { page } = s
const seen = page.getByRole.bind(page)
try {
  // The link has a parameter that the issuer uses too, and a fragment that nobody else may learn.
  const link = `${origin}/portal/networks?state=Open#private`
  await page.goto(link)
  await seen('button', { name: 'Sign in with Example' }).waitFor()
  await look(s, 'sign-in-issuer')
  await seen('button', { name: 'Sign in with Example' }).click()
  await seen('link', { name: 'Decline' }).click()
  await page.getByText('You did not sign in').waitFor()
  await seen('button', { name: 'Sign in with Example' }).click()
  await seen('link', { name: 'Continue as Ann' }).click()

  // Ann has no role yet: the page shows the refusal, which names her.
  s.expected.push(/status of 403/)
  await page.getByText('Ask an owner of this managed service to give ann@example.com the role reader').first().waitFor()
  assert.equal(page.url(), link, 'the code is gone from the address, and the link is back')
  assert.equal(asked.get('prompt'), null)
  assert.doesNotMatch(await seen('main').innerText(), /ann-1|[0-9a-f]{8}-|Microsoft|Create network/)
  await look(s, 'without-a-role')
  await page.getByText('Details to send to an owner').click()
  await page.getByText(/Account: oidc:.*#ann-1/).waitFor()
  await look(s, 'without-a-role-details')

  s.expected.push(/status of 401/) // a read that is under way can arrive after the session has ended
  await seen('button', { name: /^Signed in as/ }).click()
  await seen('menuitem', { name: 'Switch account' }).waitFor()
  await kept(s, 'switch-account')
  await seen('menuitem', { name: 'Switch account' }).click()
  await seen('link', { name: 'Decline' }).click()
  assert.equal(asked.get('prompt'), 'login')
  await seen('button', { name: 'Use another account' }).click()
  await seen('link', { name: 'Continue as Ann' }).click()
  assert.equal(asked.get('prompt'), 'login')
  await page.getByText('You have no role yet').first().waitFor()
  assert.equal(page.url(), link)
  const told = s.requests.filter(r => /private/.test(r.url().split('#')[0] + r.postData() + r.headers().referer))
  assert.deepEqual(told.map(r => r.url()), [])

  execFileSync(binary, ['server', 'roles', 'add', 'email:ann@example.com', 'owner', '--data', data])
  await page.goto(`${origin}/portal/networks`)
  await seen('heading', { name: 'No networks' }).waitFor()
  await page.getByText('Ann Smith').first().waitFor()
  await page.goto(`${origin}/portal/settings`)
  await page.getByText('this browser', { exact: true }).waitFor()
  await look(s, 'settings')
  await seen('button', { name: 'Sign out' }).click()
  await seen('heading', { name: 'Sign in', exact: true }).waitFor()

  // Only a page of this portal is a place to return to.
  await page.evaluate(issuer => sessionStorage.setItem('opened', `${issuer}/portal/`), url)
  await page.goto(`${origin}/portal/sign-in?state=s&error=access_denied`)
  await page.getByText('You did not sign in').waitFor()
  assert.equal(page.url(), `${origin}/portal/`)

  await page.goto(link)
  await page.getByLabel('Bearer token').fill(readFileSync(join(data, 'token'), 'utf8'))
  await seen('button', { name: 'Sign in', exact: true }).click()
  await seen('heading', { name: 'No networks' }).waitFor()
  assert.equal(page.url(), link)
  assert.deepEqual(s.faults(), [])
} catch (e) {
  console.error(`at ${page.url()}\n${s.faults().join('\n')}\n${(await page.locator('main').allInnerTexts().catch(() => [])).join('\n')}`)
  throw e
} finally {
  await browser.close()
  server.kill('SIGINT')
  issuer.closeAllConnections()
  issuer.close()
}
