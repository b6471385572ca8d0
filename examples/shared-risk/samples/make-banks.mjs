// Turns the users of a sandbox into banks, and submits an invented file for each. Noise that
// hides a whole bank leaves useful sums only if there are many banks.
//
//   node samples/make-banks.mjs SANDBOX_DIR
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'

const directory = process.argv[2]
const { SYNOD_URL, SYNOD_SERVICE_CERT } = process.env
if (!directory || !SYNOD_URL || !SYNOD_SERVICE_CERT) {
  console.error('Set SYNOD_URL and SYNOD_SERVICE_CERT, and run: node samples/make-banks.mjs SANDBOX_DIR')
  process.exit(2)
}
const rules = JSON.parse(readFileSync(new URL('first-round.json', import.meta.url))).actions[1].args

const named = kind =>
  readdirSync(directory)
    .filter(file => new RegExp(`^${kind}\\d+_cert\\.pem$`).test(file))
    .map(file => join(directory, file.replace('_cert.pem', '')))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))

const banks = named('user').map((prefix, i) => ({
  name: `Sample bank ${String(i + 1).padStart(3, '0')}`,
  cert: readFileSync(`${prefix}_cert.pem`),
  key: readFileSync(`${prefix}_privk.pem`),
}))

/** The same numbers on each run. */
let seed = 1
function random() {
  seed = (seed * 48271) % 2147483647
  return seed / 2147483647
}
const oneOf = values => values[Math.floor(random() * values.length)]

/** Every bank lends to four sectors. None lends to Shipping. */
function invent() {
  const millions = { Energy: 2, Manufacturing: 3.5, 'Real estate': 5, Retail: 1 }
  return Object.entries(millions).flatMap(([sector, usual]) =>
    rules.columns.country.map(country => ({
      counterparty: `Company ${Math.floor(random() * 9000) + 1000}`,
      sector,
      country,
      rating: oneOf(rules.columns.rating),
      amount: Math.round(usual * 1e6 * (0.5 + random())),
    })),
  )
}

function submit({ name, cert, key }, rows) {
  const headers = { 'content-type': 'application/json', 'x-synod-wait': 'committed' }
  const options = { method: 'POST', headers, cert, key, ca: readFileSync(SYNOD_SERVICE_CERT), agent: false }
  return new Promise((resolve, reject) => {
    const sent = request(new URL(`/app/rounds/${rules.round}/file`, SYNOD_URL), options, async answer => {
      const body = Buffer.concat(await answer.toArray())
      if (answer.statusCode === 200) resolve()
      else reject(new Error(`${name} got ${answer.statusCode}: ${body}`))
    })
    sent.on('error', reject).end(JSON.stringify(rows))
  })
}

const actions = banks.map(({ name, cert }) => ({
  name: 'set_user_data',
  args: {
    user_id: new X509Certificate(cert).fingerprint256.replaceAll(':', '').toLowerCase(),
    user_data: { role: 'bank', name },
  },
}))
const voters = named('member').flatMap(member => ['--as', member])
execFileSync('synod', ['proposal', 'create', '-', '--vote', ...voters], { input: JSON.stringify({ actions }) })

const sums = {}
for (const bank of banks) {
  const rows = invent()
  await submit(bank, rows)
  for (const { sector, amount } of rows) sums[sector] = (sums[sector] ?? 0) + amount
}
console.log(`${banks.length} banks have submitted. Their true sums, which the service never tells:`)
for (const [sector, sum] of Object.entries(sums)) console.log(`${sector.padEnd(14)}${sum.toLocaleString('en').padStart(15)}`)
