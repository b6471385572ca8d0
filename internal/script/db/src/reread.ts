// A schema is meant for input, but it also sees its own output: in put(get(key)), and when it judges an upgrade.
import { exactJSON } from './checks'
import type { Definition } from './definition'
import { isUpgraded, type State } from './state'
import { readJSON } from './store'

const RUNTIME_OPTIONS = 'public:ccf.gov.js_runtime_options'

const warned = new WeakSet<Definition>()

/** Runs the schema on what it has just returned, where the result matters. */
export function inspectSchema(table: Definition, state: State, json: string): void {
  if (!table.hasSchema) return
  // 0.4.0 upgraded the rows of such a schema, and its applications must keep working.
  const mayBeExempt = !table.key.fields && !state.withoutSchema && !isUpgraded(table, state)
  const mayWarn = !warned.has(table) && isDevelopment()
  if (!mayBeExempt && !mayWarn) return

  const again = validateAgain(table, json)
  if (again === json) return
  if (mayBeExempt && again === undefined) {
    state.withoutSchema = true
    state.unsaved ??= 'changed'
  }
  if (!mayWarn) return
  warned.add(table)
  const effect =
    again === undefined
      ? 'refuses its own output. So put fails for a row from get, and the schema cannot check an upgrade'
      : `changes its own output${changedField(json, again)}. So each put of a row from get changes that row`
  console.warn(`synod:db: The schema of the table "${table.name}" ${effect}. Convert input before the write.`)
}

/** The members have allowed private data in the log, as tests and the sandbox do. */
function isDevelopment(): boolean {
  const options = readJSON<{ log_exception_details?: boolean }>(ccf.kv[RUNTIME_OPTIONS], new ArrayBuffer(8))
  return options?.log_exception_details === true
}

function validateAgain(table: Definition, json: string): string | undefined {
  try {
    return exactJSON(table.validate(JSON.parse(json)))
  } catch {
    return undefined
  }
}

function changedField(first: string, second: string): string {
  const [a, b] = [first, second].map(json => Object(JSON.parse(json)))
  const field = Object.keys({ ...a, ...b }).find(name => JSON.stringify(a[name]) !== JSON.stringify(b[name]))
  return field === undefined ? '' : ` in "${field}"`
}
