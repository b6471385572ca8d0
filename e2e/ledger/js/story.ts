// All operations of the SDK for JavaScript. See ../doc.go.
import assert from 'node:assert/strict'
import { createHash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import ConfidentialLedger, {
  type ConfidentialLedgerClient as Client,
  getLedgerIdentity,
  isUnexpected,
  paginate,
} from '@azure-rest/confidential-ledger'

type Reply = { status: string; body?: unknown }

const text = 'Grüße 🌍 <&> "quoted" \\ \n\0\u2028'
const read = (file: string): string => readFileSync(file, 'utf8')
// The name has all that could break a link to the next page.
const newName = (): string => `${randomUUID()}/a:b &tag=c+d#e%41{f}?é;`

function connect(url: string, serviceCert: string, file: string): Client {
  if (file.endsWith('.token')) {
    const getToken = async () => ({ token: read(file), expiresOnTimestamp: Date.now() + 3_600_000 })
    return ConfidentialLedger(url, serviceCert, { getToken })
  }
  const pem = readFileSync(file, 'utf8')
  const ledger = ConfidentialLedger(url, serviceCert, { tlsOptions: { cert: pem, key: pem } })
  return ledger
}

async function ok<R extends Reply>(request: PromiseLike<R>): Promise<Extract<R, { status: '200' }>> {
  const reply = await request
  assert.equal(reply.status, '200', JSON.stringify(reply.body))
  return reply as Extract<R, { status: '200' }>
}

async function refused(request: PromiseLike<Reply>, status: string, code = /./): Promise<void> {
  const reply = await request
  assert.equal(reply.status, status, JSON.stringify(reply.body))
  const { error } = reply.body as { error: { code: string; message: string } }
  assert.match(error.code, code)
  assert.ok(error.message)
}

// This SDK has no poller.
async function until<B extends { state: string }>(state: string, ask: () => Promise<{ body: B }>): Promise<B> {
  for (;;) {
    const { body } = await ask()
    if (body.state === state) return body
    await setTimeout(20)
  }
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = []
  for await (const item of items) list.push(item)
  return list
}

const post = (ledger: Client, contents: string, collectionId: string) =>
  ledger.path('/app/transactions').post({ body: { contents }, queryParameters: { collectionId } })
const current = (ledger: Client, collectionId?: string) =>
  ledger.path('/app/transactions/current').get({ queryParameters: { collectionId } })
const status = (ledger: Client, id: string) => ledger.path('/app/transactions/{transactionId}/status', id).get()

// Returns the ID of a write when this node has committed it.
async function committed(ledger: Client, reply: { headers: Record<string, string> }): Promise<string> {
  const id = reply.headers['x-ms-ccf-transaction-id']
  assert.equal((await until('Committed', () => ok(status(ledger, id)))).transactionId, id)
  return id
}

async function entries(ledger: Client): Promise<void> {
  const written = await ledger.path('/app/transactions').post({ body: { contents: 'Hello' } })
  if (isUnexpected(written)) throw new Error(written.body.error?.message)
  assert.equal(written.body.collectionId, 'subledger:0')
  await committed(ledger, written)
  assert.equal((await ok(current(ledger))).body.contents, 'Hello')

  const collectionId = newName()
  const id = await committed(ledger, await ok(post(ledger, text, collectionId)))
  await committed(ledger, await ok(post(ledger, 'second', collectionId)))
  assert.equal((await ok(current(ledger, collectionId))).body.contents, 'second')
  const first = ledger.path('/app/transactions/{transactionId}', id)
  const found = await until('Ready', () => ok(first.get({ queryParameters: { collectionId } })))
  assert.deepEqual(found.entry, { collectionId, contents: text, transactionId: id })
  const proof = await until('Ready', () => ok(ledger.path('/app/transactions/{transactionId}/receipt', id).get()))
  assert.equal(proof.transactionId, id)
  assert.equal(proof.receipt?.leafComponents?.commitEvidence?.split(':')[1], id)
}

async function lists(ledger: Client): Promise<void> {
  const collectionId = newName()
  const want = []
  for (let i = 0; i < 104; i++) {
    const { headers } = await ok(post(ledger, `${i}`, collectionId))
    want.push({ collectionId, contents: `${i}`, transactionId: headers['x-ms-ccf-transaction-id'] })
  }
  await committed(ledger, await ok(post(ledger, 'elsewhere', 'other')))
  const list = async (range: { fromTransactionId?: string; toTransactionId?: string }) => {
    const page = await ok(ledger.path('/app/transactions').get({ queryParameters: { collectionId, ...range } }))
    assert.ok(page.body.nextLink, 'one page only')
    // This SDK passes on the two fields that Azure does not have.
    return (await all(paginate(ledger, page))).map((listed: object) => {
      const { writer, time, ...entry } = listed as Record<string, string>
      assert.ok(writer && Date.parse(time), JSON.stringify(listed))
      return entry
    })
  }
  assert.deepEqual(await list({}), want)
  const range = { fromTransactionId: want[1].transactionId, toTransactionId: want[102].transactionId }
  assert.deepEqual(await list(range), want.slice(1, 103))

  const page = await ok(ledger.path('/app/collections').get())
  assert.ok(page.body.nextLink, 'one page only')
  const names = (await all(paginate(ledger, page))).map(c => c.collectionId)
  assert.equal(new Set(names).size, names.length)
  for (const name of [collectionId, ...read('collections.txt').split('\n')]) assert.ok(names.includes(name), name)
}

async function errors(ledger: Client): Promise<void> {
  const name = newName()
  await refused(post(ledger, 'x'.repeat(2 ** 20 + 1), name), '400', /^EntrySizeCapacityExceeded$/)
  await refused(current(ledger, name), '404')
  await refused(status(ledger, 'seven'), '400')
  await refused(status(ledger, '1.1'), '404', /^InvalidTransactionId$/)
  const code = ledger.pathUnchecked('/app/userDefinedFunctions/f').put({ body: { code: 'export function main() {}' } })
  await refused(code, '400', /^UserDefinedCodeNotSupported$/)
}

async function service(ledger: Client): Promise<void> {
  const { script, digest } = (await ok(ledger.path('/app/governance/constitution').get())).body
  assert.equal(digest, createHash('sha256').update(script).digest('hex'))
  const [member] = await all(paginate(ledger, await ok(ledger.path('/app/governance/members').get())))
  assert.match(member.certificate, /BEGIN CERTIFICATE/)
  const { currentNodeId, enclaveQuotes } = (await ok(ledger.path('/app/enclaveQuotes').get())).body
  assert.equal(Object.keys(enclaveQuotes).length, 3)
  assert.equal(enclaveQuotes[currentNodeId].nodeId, currentNodeId)
}

async function users(ledger: Client, guest: Client, userId: string): Promise<void> {
  const user = ledger.path('/app/users/{userId}', userId)
  const assign = async (assignedRole: 'Reader' | 'Contributor') => {
    await committed(
      ledger,
      await ok(user.patch({ contentType: 'application/merge-patch+json', body: { assignedRole } })),
    )
    assert.deepEqual((await ok(user.get())).body, { userId, assignedRole })
  }
  const name = newName()
  await assign('Contributor')
  await ok(post(guest, 'by the guest', name))
  await assign('Reader')
  await refused(post(guest, 'by a reader', name), '403')
  assert.equal((await ok(current(guest, name))).body.contents, 'by the guest')
  const deleted = await user.delete()
  assert.equal(deleted.status, '204')
  await committed(ledger, deleted)
  await refused(user.get(), '404')
  await refused(current(guest, name), '401')
}

async function main([story, server, ...urls]: string[]): Promise<void> {
  assert.ok(server, 'without this argument, the SDK would ask Azure')
  const serviceCert = (await getLedgerIdentity('audit', server)).ledgerIdentityCertificate
  if (story === 'stall') {
    const [url, collection] = urls
    const ledger = connect(url, serviceCert, 'admin.token')
    return refused(post(ledger, 'once', collection), '424', /TransactionOutcomeUnknown/)
  }
  for (const url of urls) {
    for (const kind of ['pem', 'token']) {
      console.log(url, kind)
      const ledger = connect(url, serviceCert, `admin.${kind}`)
      for (const part of [entries, lists, errors, service]) await part(ledger)
      await users(ledger, connect(url, serviceCert, `guest.${kind}`), read(`guest.${kind}.id`))
    }
  }
}

void main(process.argv.slice(2))
