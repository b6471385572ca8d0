// Does the same with two tables. The module of 0.6.0 has only the engine's JSON, and the present one has the node's helpers.
import * as current from 'synod:db'
import { below, oneOf, seedWith } from './random'
import { NAMES, oddMembers, oddNumber, oddObject, oddValue } from './values'

// biome-ignore lint/suspicious/noExplicitAny: The declarations are computed, and many rows are wrong on purpose.
type Untyped = any

/** The Go test adds this module to the bundle. */
declare const released: Untyped

const MAPS = ['', '#by.x', '#by.y', '#sums.s']
const hex = (bytes: ArrayBuffer) => new Uint8Array(bytes).toHex()
const field = () => oneOf(['a', 'a', 'b', 'b', 'a.a', 'a.b', `a.${oneOf(NAMES)}`, oneOf(NAMES)])

/** How many calls have succeeded, so that the test can tell that not all rows are refused. */
let successes = 0

function attempt(call: () => unknown): string {
  try {
    const result = JSON.stringify([call()])
    successes++
    return result
  } catch (error) {
    // A bulk write now looks at the JSON of many rows before it writes one, so it may name another wrong row.
    const { name, message } = error as Error
    return message.startsWith('Row ') ? 'a row is refused' : `${name}: ${message}`
  }
}

class Twins {
  private readonly names: string[]
  private tables: Untyped[] = []

  constructor(name: string) {
    this.names = [`${name}-old`, `${name}-new`]
  }

  declare(options: object): void {
    this.tables = [released, current as Untyped].map((db, i) => db.table(this.names[i], options))
  }

  same(what: unknown, call: (table: Untyped, name: string) => unknown): string {
    const [want, got] = this.tables.map((table, i) => attempt(() => call(table, this.names[i])))
    if (got !== want) throw new Error(`${attempt(() => what)}\ngot  ${got}\nwant ${want}`)
    return got
  }

  sameMaps(what: unknown, maps = MAPS): void {
    for (const map of maps) {
      this.same([what, map], (_, name) => ccf.kv[name + map].range({ limit: 1000 }).map(entry => entry.map(hex)))
    }
  }

  samePages(): void {
    const options = { limit: 1 + below(20), reverse: below(2) === 0 }
    this.same('page', table => [table.listJSON(options), table.list(options)])
    this.same('page of an index', table => [table.by.x.list(options).items, JSON.parse(table.by.x.listJSON()).items])
    this.same('sums', table => table.sums.s.list().items)
  }

  /** Deletes the rows that the check names, and then ends the job. */
  finishJob(what: unknown): void {
    this.same([what, 'failures'], table => {
      while (table.progress() && table.progress().phase !== 'failed') table.maintain()
      const { items } = table.failures()
      for (const { key } of items) table.delete(key)
      while (table.maintain().more);
      return items.map(({ key, message }: Untyped) => [key, message])
    })
  }
}

function oddViews() {
  const [a, b] = [field(), oneOf(NAMES)]
  return {
    indexes: {
      x: { key: oneOf([[a], [a, field()], []]), unique: below(4) === 0 },
      y: oneOf([[field()], (row: Untyped) => row[b], { keys: (row: Untyped) => [row.id, row.n] }]),
    },
    sums: { s: { by: oneOf([[], [field()]]), of: oneOf(['n', 'n', 'n', 'id', field()]) } },
  }
}

const oddRow = () => ({
  ...oddObject(),
  id: below(8) > 0 ? below(30) : oddValue(),
  n: below(8) > 0 ? below(9) : oddNumber(),
})

/** In bulk, 0.6.0 looked for keys in an array with toJSON. The stored JSON counts now, as it always has in put. */
function withoutToJSON(value: Untyped): unknown {
  if (Array.isArray(value)) return 'toJSON' in value ? (value as Untyped).toJSON() : value.map(withoutToJSON)
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withoutToJSON(item)]))
}

function writeAndMigrate(name: string): void {
  const twins = new Twins(name)
  const options = { key: ['id'], ...oddViews() }
  twins.declare(options)
  for (let i = 0; i < 40; i++) {
    const method = oneOf(['put', 'put', 'put', 'insert', 'putMany', 'insertMany', 'delete'])
    const row = oddRow()
    const argument = method === 'delete' ? row.id : method.endsWith('Many') ? [row, oddRow()] : row
    const ofRelease = method.endsWith('Many') ? withoutToJSON(argument) : argument
    twins.same([options, method, argument], (table, name) =>
      table[method](name.endsWith('-old') ? ofRelease : argument),
    )
  }
  twins.sameMaps(options)
  twins.samePages()

  const added = Array.from({ length: 30 }, () => oddObject())
  const upgrade = { 1: (row: Untyped) => ({ ...row, ...added[Number.isInteger(row.id) ? row.id : 0] }) }
  const changed = { key: ['id'], ...oddViews(), ...(below(2) === 0 && { version: 2, upgrade }) }
  twins.declare(changed)
  twins.samePages()
  twins.finishJob(changed)
  twins.sameMaps(changed)
  twins.samePages()
}

/** Stores rows as no module would write them, and has the job read them. */
function indexOddSpellings(name: string): void {
  const twins = new Twins(name)
  twins.declare({ key: ['id'] })
  const texts = Array.from({ length: 30 }, (_, id) => `{${['"n":1', ...oddMembers(), `"id":${id}`]}}`)
  twins.same('spellings', (table, map) => {
    table.insertMany(texts.map((_, id) => ({ id })))
    for (const [id, [key, value]] of ccf.kv[map].range({ limit: texts.length }).entries()) {
      ccf.kv[map].set(key, ccf.strToBuf(ccf.bufToStr(value).replace(`{"id":${id}}`, () => texts[id])))
    }
  })
  const options = { key: ['id'], ...oddViews() }
  twins.declare(options)
  twins.finishJob([options, texts])
  // The node keeps the spelling of a row that it rewrites.
  twins.sameMaps([options, texts], MAPS.slice(1))
  twins.same([options, texts], table => table.list().items)
}

export function compare(request: { body: { json(): { seed: number } } }) {
  const { seed } = request.body.json()
  seedWith(seed)
  try {
    writeAndMigrate(`w${seed}`)
    indexOddSpellings(`s${seed}`)
    for (let i = 0; i < 200; i++) {
      const n = oddNumber()
      if (ccf.rows1.json(n) !== JSON.stringify(n)) throw new Error(`the node writes ${n} as ${ccf.rows1.json(n)}`)
    }
    return { body: { successes } }
  } catch (error) {
    return { body: { difference: String(error) } }
  }
}
