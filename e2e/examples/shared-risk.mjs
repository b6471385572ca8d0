// Follows "Try it" of examples/shared-risk/README.md: its commands as they are, and its steps in Chromium.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { check, launch, look, service, visit } from './harness.mjs'

const manual = readFileSync(join(import.meta.dirname, '../../examples/shared-risk/README.md'), 'utf8')
const blocks = [...manual.matchAll(/^```sh\n(.*?)\n```/gms)].map(found => found[1])
const env = { ...process.env, npm_config_prefer_offline: 'true', SYNOD_URL: '', SYNOD_SERVICE_CERT: '' }
const project = join(process.argv[2], 'risk')
const servers = []
let cwd = process.argv[2]

// serve starts a command that keeps running, and returns what it prints at its start.
async function serve(line) {
  const child = spawn('sh', ['-c', `exec ${line} -o json`], { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  servers.push({ child, ended: once(child, 'exit') })
  let printed = ''
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    printed += chunk
    if (/^(\{.*)?\}$/m.test(printed)) return JSON.parse(printed)
  }
  throw new Error(`${line} has ended`)
}

// type runs the next block of commands. Only the ports differ from the manual.
async function type() {
  let printed = ''
  for (const line of blocks.shift().split('\n')) {
    if (line.startsWith('cd ')) cwd = join(cwd, line.slice(3))
    else if (line.startsWith('export ')) {
      for (const pair of line.replace('https://127.0.0.1:8000', service.url).split(' ').slice(1)) {
        env[pair.split('=')[0]] = pair.split('=')[1]
      }
    } else if (line.startsWith('synod sandbox ')) Object.assign(service, await serve(`${line} --address 127.0.0.1:0`))
    else if (line.endsWith(' &')) printed += `${(await serve(`${line.slice(0, -2)} --listen 127.0.0.1:0`)).url}\n`
    else printed += execFileSync('sh', ['-c', line], { cwd, env, encoding: 'utf8' })
  }
  return printed
}

async function scenario(browser) {
  await type()
  const printed = await type()
  const s = await visit(browser, printed.trim().split('\n').at(-1))
  const { page } = s
  const press = async name => {
    await page.locator('form[aria-busy]').waitFor({ state: 'detached' }) // a busy form ignores its button
    await page.getByRole('button', { name, exact: true }).click()
  }
  const see = text => page.getByText(text).first().waitFor()
  const cells = table => table.locator('tbody tr').evaluateAll(rows => rows.map(row => [...row.cells].map(cell => cell.textContent)))
  const saved = async button => (await Promise.all([page.waitForEvent('download'), button.click()]))[0]
  s.expected.push(/status of 40[013]/)

  async function becomeUser(name) {
    await page.getByLabel('Name for a new key').fill(name)
    await press('Create key')
    await see('The members have not added your key yet')
    const file = await saved(page.getByRole('button', { name: 'Download certificate' }))
    await file.saveAs(join(project, file.suggestedFilename()))
    await type()
    await page.reload()
    await see(`You act for ${name}`)
  }

  async function submit(file, result) {
    await page.getByLabel('File', { exact: true }).setInputFiles(file)
    await press('Submit file')
    await see(result)
  }

  await see('This page comes from your own machine.')
  await becomeUser('Alpha')
  const csv = text => ({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(`counterparty,sector,country,rating,amount\n${text}`) })
  await submit(csv('A,Energy,España,A,1\nB,Mining,España,A,2'), 'Line 3: sector is not in the rules')
  await submit(csv('<img src=x>,Energy,España,A,1'), 'Stored 1 row.')
  await page.getByRole('cell', { name: '<img src=x>' }).waitFor()

  const excel = csv('Müller,Energy,España,A,1')
  excel.buffer = Buffer.from(excel.buffer.toString(), 'latin1')
  await submit(excel, 'Line 2: a character cannot be read as UTF-8')
  await page.getByLabel('Encoding').selectOption('windows-1252')
  await submit(excel, 'Read as windows-1252 with commas.')
  await page.getByRole('cell', { name: 'Müller' }).waitFor()
  await page.getByLabel('Encoding').selectOption('utf-8')

  const own = page.getByRole('table', { name: 'Alpha, 2027-Q1: 6 rows, 35,825,301.74 EUR' })
  await submit(join(project, 'samples/exposures.csv'), 'Read as UTF-8 with commas.')
  const clean = await cells(own)
  assert.deepEqual(clean[1], ['Energía del Sur, S.A.', 'Energy', 'España', 'B', '8,250,000.50'])
  for (const [file, note] of [['exposures.json', 'Read as JSON'], ['spreadsheet.csv', 'Read as UTF-8 with semicolons.']]) {
    await submit(join(project, 'samples', file), note)
    await own.waitFor()
    assert.deepEqual(await cells(own), clean, file)
  }
  const exported = await saved(page.getByRole('button', { name: 'Download as CSV' }))
  assert.match(readFileSync(await exported.path(), 'utf8'), /^\ufeffcounterparty,.*\r\n"Müller & Söhne GmbH",/)
  await see('No regulator has opened your rows.')
  await look(s, 'shared-risk-bank')

  await type()
  await page.reload()
  await see('A group needs about 41 banks')
  await press('Ask')
  await see('2 of 4 spent')
  const bySector = page.getByRole('table', { name: 'Sum by sector' })
  await bySector.waitFor()
  const first = await cells(bySector)
  // The noise is real. By chance, these checks fail in about one of 40,000 runs.
  const amount = text => Number(text.replaceAll(',', ''))
  for (const [sector, shown] of first.slice(0, 4)) {
    const truth = amount(new RegExp(`^${sector} +([\\d,]+)$`, 'm').exec(printed)[1])
    assert.ok(Math.abs(amount(shown) - truth) < 15 * 50e6, `${sector}: ${shown} for ${truth}`)
  }
  assert.deepEqual(first[4], ['Shipping', 'withheld', ''])
  await press('Ask')
  await see('This question was asked before.')
  assert.deepEqual(await cells(bySector), first)
  await look(s, 'shared-risk-answer')

  const askBy = async (before, now) => {
    await page.getByLabel(before, { exact: true }).uncheck()
    await page.getByLabel(now, { exact: true }).check()
    await press('Ask')
  }
  await askBy('Sector', 'Country')
  await see('4 of 4 spent')
  await askBy('Country', 'Rating')
  await see('The privacy budget is spent')

  await page.getByText('Add another key').click()
  await becomeUser('Supervisor')
  const purpose = 'Inquiry into <b>ship loans</b>'
  await page.locator('#openings select').selectOption('Alpha')
  await page.getByLabel('Purpose').fill(purpose)
  await press('Record and open')
  await own.waitFor()
  assert.deepEqual(await cells(own), clean)
  await look(s, 'shared-risk-regulator')
  await page.getByLabel('Key in use').selectOption({ label: 'Alpha' })
  await see('Who opened your rows')
  await page.getByRole('cell', { name: purpose }).waitFor()
  await check(s, 'the bank after the opening')

  assert.match(await type(), /ledger.*\nin no file\n$/s)
  assert.deepEqual(blocks, [], 'commands of the manual that were not run')
  const secrets = ['Inquiry into', '35825301', '825000050'].flatMap(text => ['-e', text])
  assert.throws(() => execFileSync('grep', ['-rl', ...secrets, service.dir]), { status: 1 })

  const served = await visit(browser)
  await served.page.getByText('This page comes from a server.').waitFor()
  await served.page.getByLabel('Name for a new key').waitFor()
  await check(served, 'the page from the service')
}

const browser = await launch()
try {
  await scenario(browser)
} finally {
  await browser.close()
  for (const { child, ended } of servers.reverse()) {
    child.stdout.resume()
    child.kill('SIGINT')
    await ended
  }
}
