// The rest of console, on top of the four functions that a node has.
const counts = new Map<string, number>()
const starts = new Map<string, number>()
const log = (...values: unknown[]): void => console.log(...values)
const nothing = (): void => {}

function timeLog(label = 'default', ...values: unknown[]): void {
  const start = starts.get(label)
  if (start === undefined) console.warn(`No such label '${label}' for console.time`)
  else log(`${label}: ${Date.now() - start}ms`, ...values)
}

const rest = {
  debug: log,
  dir: (value: unknown) => log(value),
  dirxml: log,
  table: (value: unknown) => log(value),
  group: log,
  groupCollapsed: log,
  groupEnd: nothing,
  clear: nothing,
  profile: nothing,
  profileEnd: nothing,
  timeStamp: nothing,
  trace: (...values: unknown[]) => log('Trace:', ...values, `\n${new Error().stack}`),
  assert(holds: unknown, ...values: unknown[]): void {
    if (!holds) console.warn(values.length ? 'Assertion failed:' : 'Assertion failed', ...values)
  },
  count(label = 'default'): void {
    counts.set(label, (counts.get(label) ?? 0) + 1)
    log(`${label}: ${counts.get(label)}`)
  },
  countReset: (label = 'default') => void counts.delete(label),
  time: (label = 'default') => void starts.set(label, Date.now()),
  timeLog,
  timeEnd(label = 'default'): void {
    timeLog(label)
    starts.delete(label)
  },
}

Object.assign(console, { ...rest, ...console })

export {}
