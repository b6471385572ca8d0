// A member reviews the first change of the example shared-risk by its source, and verifies it.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hands, look } from './apps.mjs'
import { kept } from './browser.mjs'

const root = join(import.meta.dirname, '../..')
const added = ['export function ping(): object {', "  return { body: 'pong' }", '}']

// reviewExample follows an active member on a page of a network that runs the example. dir is for files.
export async function reviewExample(member, { dir }) {
  const { page } = member
  const { button, go, propose, sign } = hands(member)
  const app = join(dir, 'checkout')
  const run = (command, cwd = app) => {
    const [program, ...args] = command.replaceAll("'", '').split(/[\s\\]+/)
    return execFileSync(program === 'synod' ? join(root, 'bin/synod') : program, args, { cwd, encoding: 'utf8', stdio: 'pipe' })
  }
  const shown = text => page.getByText(text, { exact: true })
  const command = async summary => {
    if (!(await page.getByLabel('Verification code').isVisible())) await shown(summary).click()
    return (await page.getByText(/^synod app verify.*--challenge/s).innerText()).trim()
  }
  const enter = output => page.getByLabel('Verification code').fill(output.trim().split('\n').at(-1))

  run('synod app init checkout --template shared-risk', dir)
  const commit = 'git -c user.name=a -c user.email=a@a.example commit --no-gpg-sign -am change'
  for (const line of ['git init', 'git remote add origin https://me:token@git.example/banks/risk.git', 'git add .', commit]) run(line)
  symlinkSync(join(root, 'examples/node_modules'), join(app, 'node_modules'))
  appendFileSync(join(app, 'src/app.ts'), `${added.join('\n')}\n`)
  run(commit)
  run('synod app build . --out bundle.json')
  writeFileSync(join(app, 'service_cert.pem'), await page.evaluate(async () => {
    const network = /networks\/[^/]+/.exec(location.pathname)[0]
    const r = await fetch(`/portal/v1/${network}/node/any/node/network`, { headers: { 'X-Synod-Session': localStorage.getItem('session') } })
    return (await r.json()).service_certificate
  }))

  await go('Application')
  await page.getByLabel('Bundle', { exact: true }).setInputFiles(join(app, 'bundle.json'))
  await shown('1 source file changed').waitFor()
  await kept(member, 'source-deploy')
  await button('Propose this version').click()
  await sign()
  const verify = await command('Verify the source')
  for (const text of ['1 source file changed', 'Source not verified', 'https://git.example/banks/risk.git']) await shown(text).waitFor()
  assert.deepEqual(await page.locator('.diff :is(ins, del)').allTextContents(), added)
  assert.equal(await page.getByText(/^Dependencies|uncommitted/).count(), 0)
  await kept(member, 'source-unverified')

  const output = run(verify)
  await enter(output)
  await shown('Source verified').waitFor()
  run('git checkout HEAD~')
  await enter(run(await command('Verify the present source')))
  await page.getByText('You have not verified the source of the present').waitFor({ state: 'detached' })
  run('git checkout -')
  await page.reload()
  for (const text of ['Source verified', '1 source file changed']) await shown(text).waitFor()
  await kept(member, 'source-verified')

  // The same source with other code.
  writeFileSync(join(app, 'lie.json'), readFileSync(join(app, 'bundle.json'), 'utf8').replace('\\"pong\\"', '\\"stolen\\"'))
  await propose(join(app, 'lie.json'))
  const again = await command('Verify the source')
  assert.throws(() => run(again), { status: 3, stdout: /module app.js differs/ })
  await enter(output)
  await page.getByText('This code is for other content').waitFor()
  await shown('Source not verified').waitFor()
  await page.getByText('The bundle that runs').click()
  await page.locator('.file-diff').getByText('app.js', { exact: true }).click()
  await page.locator('.diff ins', { hasText: 'stolen' }).waitFor()
  await look(member, 'source-bundle')
}
