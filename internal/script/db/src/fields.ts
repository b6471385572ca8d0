// What selects a key or an amount from a row: a list of fields, or a function.
import { checkType, kindOf } from './checks'
import { Invalid } from './errors'
import type { Hex } from './store'
import { encodeTuple } from './tuple'

export interface Selector {
  select(row: unknown): unknown
  /** Two lists of fields compare exactly. Two functions with the same text can differ in what they call. */
  fields: string[] | undefined
  /** The fields as JSON, or the text of the function. */
  text: string
}

/** Returns a function that encodes the selected tuple, or returns undefined if there is none. */
export function encoderOf({ select }: Selector): (row: unknown) => Hex | undefined {
  return row => {
    const selected = select(row)
    return selected === undefined ? undefined : encodeTuple(selected)
  }
}

/** The name of the application's function that is running. */
let running: string | undefined

export function ofFunction(what: string, given: unknown): Selector {
  checkType(what, given, 'function')
  const select = (row: unknown) => {
    const outer = running
    running = what
    try {
      const reads = ccf.rows1.reads()
      const selected = (given as Selector['select'])(row)
      if (ccf.rows1.reads() === reads) return selected
      throw new TypeError(
        `${what} reads the clock, randomness or ccf.kv, so its result could change. Store the value in each row.`,
      )
    } finally {
      running = outer
    }
  }
  return { select, fields: undefined, text: String(given) }
}

/** Nothing would compute a row's key or shares again when the other table changes. */
export function refuseUseInFunction(): void {
  if (running === undefined) return
  throw new TypeError(`${running} uses a table, so its result could become outdated. Store the value in each row.`)
}

/**
 * The text without what a build adds. It numbers a name that other code has too, and that is no new definition.
 * Two names that really differ only so count as a changed constant does: the job still verifies all rows.
 */
export function asWritten({ fields, text }: Selector): string {
  if (fields) return text
  // In ({ price2 }) => price2, the name is also that of a field, which no build changes.
  const parameter = /^[\w$ ]*\(\{[^)]*/.exec(text)?.[0] ?? ''
  const numberedFields = parameter.match(/(?<=[{,]\s*)[\w$]*\d(?![\w$])/g) ?? []
  const bare = text
    .replace(/(?<![\w$"'`]|[^.]\.)([A-Za-z_$][\w$]*?)\d+(?![\w$])/g, '$1')
    .replace(/(?<![\w$])([\w$]+): \1(?=\s*[,}=])/g, '$1')
    .replace(/\s*\n\s*/g, ' ')
  return [bare, ...numberedFields].join(' ')
}

/** Whether its text is all that it depends on, as in `row => [row.shop, row.id]`. In doubt, it is not. */
export function isSelfContained({ fields, text }: Selector): boolean {
  if (fields) return true
  const arrow = /^\((\w+)\) => (.*)$/s.exec(text)
  if (!arrow) return false
  const withoutFields = arrow[2].replace(new RegExp(`\\b${arrow[1]}(\\.\\w+)+`, 'g'), '').replaceAll('${', '')
  return /^[\s\d[\](),`}/:+-]*$/.test(withoutFields)
}

/** A row's key. It needs each field. */
export function ofKey(given: unknown): Selector {
  return ofTuple('key', given, field => {
    throw new Invalid(`The row has no "${field}", which is a part of its key.`)
  })
}

/** The tuple of an index or a sum. A row that lacks a field has none. */
export function ofGroup(what: string, given: unknown): Selector {
  return ofTuple(what, given, () => undefined)
}

export function ofAmount(what: string, given: unknown): Selector {
  if (typeof given === 'function') return ofFunction(what, given)
  if (typeof given !== 'string') throw new TypeError(`${what} must be a function or a field, not ${kindOf(given)}.`)
  return { select: readerOf(what, given), fields: [given], text: JSON.stringify([given]) }
}

function ofTuple(what: string, given: unknown, missing: (field: string) => undefined): Selector {
  if (typeof given === 'function') return ofFunction(what, given)
  if (!Array.isArray(given)) {
    throw new TypeError(`${what} must be a function or a list of fields, such as ["id"], not ${kindOf(given)}.`)
  }
  const fields: string[] = Array.from(given)
  const readers = fields.map(field => readerOf(what, field))
  const select = (row: unknown) => {
    const parts: unknown[] = []
    for (let i = 0; i < readers.length; i++) {
      const part = readers[i](row)
      if (part === undefined || part === null) return missing(fields[i])
      parts.push(part)
    }
    return parts
  }
  return { select, fields, text: JSON.stringify(fields) }
}

const member = (value: unknown, name: string) => (value as Record<string, unknown> | null | undefined)?.[name]

function readerOf(what: string, field: unknown): (row: unknown) => unknown {
  const path = typeof field === 'string' ? field.split('.') : ['']
  if (path.includes('')) {
    throw new TypeError(`${what} has the field ${JSON.stringify(field)}. Use a name, or a path such as "price.minor".`)
  }
  const [name] = path
  return path.length === 1 ? row => member(row, name) : row => path.reduce(member, row)
}
