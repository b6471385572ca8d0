// Runs in a project of today's template, with a recording of the same template of a release.
import recorded from './recorded.json'
import { bytesOf, type Exchange, exchange, type Recording, textOf } from './recording'

const { rows, reads, later, counters, time }: Recording = recorded

/** A request for an unknown path commits the test's own writes, as one transaction. */
const commit = () => app.get('/unknown')

// Each row gets its recorded seqno, from which the applications find transactions and receipts.
beforeEach(() => {
  for (const { seqno, map, key, value } of rows) {
    while (ccf.consensus.getLastCommittedTxId().seqno < seqno - 1) commit()
    ccf.kv[map].set(bytesOf(key), bytesOf(value))
  }
  commit()
  app.clock.set(time)
})

/** Leaves out what a write takes from the clock, from random numbers, or from its place in the ledger. */
function repeatable(done: Exchange): Exchange {
  const varying = /"(id|txid|at|time|registeredAt|not_before|not_after)":"[^"]*"/g
  return { ...done, text: done.text.replace(varying, '$1') }
}

function expectRepeated(exchanges: Exchange[]): void {
  for (const want of exchanges) expect(repeatable(exchange(want.call))).toEqual(repeatable(want))
}

function expectSameReads(): void {
  for (const want of reads) expect(exchange(want.call)).toEqual(want)
}

/** The invoices have indexes by functions, which other code must verify first. */
function awaitIndexes(): void {
  if (!rows.some(({ map }) => map === 'invoices')) return
  for (const want of reads) {
    const got = exchange(want.call)
    if (!got.text.includes('"code":"NotReady"')) expect(got).toEqual(want)
  }
  app.runJobs()
}

test('responses are those of the release before the jobs have run', () => {
  awaitIndexes()
  expectSameReads()
  expectRepeated(later)
  app.runJobs()
  expectRepeated(later.slice(-reads.length))
})

test('responses are those of the release after the jobs have run', () => {
  app.runJobs()
  expectSameReads()
  expectRepeated(later)
})

test('after a rollback, the release cannot read a counter that is too low, and overwrite rows by it', () => {
  awaitIndexes()
  expectRepeated(later)
  for (const { map, key, value } of counters) {
    const stored = textOf(ccf.kv[map].get(bytesOf(key))!)
    if (stored !== value) expect(() => JSON.parse(stored), `${map} ${key}`).toThrow()
  }
})
