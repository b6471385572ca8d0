// Actions that this page has written itself, in plain words. Each argument is shown, except the new keys, which
// nobody has to compare. The plain words are ambiguous: "5" and 5 look the same. So never show others' actions here.
import type { Action } from '../intents'
import { Facts, Table, count, plain } from '../ui/ui'

type Row = [label: string, value: string]

function labelOf(name: string): string {
  const words = plain(name).replaceAll('_', ' ')
  return words.charAt(0).toUpperCase() + words.slice(1)
}

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(', ')
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  return plain(typeof value === 'string' ? value : JSON.stringify(value))
}

function rowsOf(fields: object, prefix = ''): Row[] {
  return Object.entries(fields).flatMap(([name, value]): Row[] => {
    const hasFields = value && typeof value === 'object' && !Array.isArray(value) && Object.keys(value).length > 0
    if (!hasFields) return [[labelOf(prefix + name), textOf(value)]]
    return rowsOf(value, name === 'user_data' ? prefix : `${prefix}${name}: `)
  })
}

// A Run is a series of actions with the same name and the same arguments, which fits into one table.
interface Run {
  name: string
  labels: string[]
  values: string[][] // of each action
  hasKey: boolean
}

export function runsOf(actions: Action[], keyArgument: string): Run[] {
  const runs: Run[] = []
  for (const { name, args, ...beside } of actions) {
    const { [keyArgument]: key, ...shown } = (args ?? {}) as Record<string, unknown>
    const rows = [...rowsOf(shown), ...rowsOf(beside)]
    const labels = rows.map(([label]) => label)
    const values = rows.map(([, value]) => value)
    const hasKey = key !== undefined
    const last = runs.at(-1)
    if (last?.name === name && last.hasKey === hasKey && last.labels.join() === labels.join()) last.values.push(values)
    else runs.push({ name, labels, values: [values], hasKey })
  }
  return runs
}

function headingOf({ name, values, hasKey }: Run): string {
  const what = name === 'set_user' ? `Add ${count(values.length, 'user')}` : labelOf(name)
  if (!hasKey) return what
  return `${what}, with ${values.length > 1 ? 'new keys' : 'a new key'}`
}

const Value = ({ text }: { text: string }) => <span translate="no">{text}</span>

export const OwnActions = ({ actions, keyArgument }: { actions: Action[]; keyArgument: string }) =>
  runsOf(actions, keyArgument).map((run, i) => (
    <section key={i} className="own-actions tight">
      <b>{headingOf(run)}</b>
      {run.values.length === 1 ? (
        <Facts rows={run.labels.map((label, at) => [label, <Value text={run.values[0]![at]!} />])} />
      ) : (
        <Table
          label={headingOf(run)}
          rows={run.values}
          id={row => row.join()}
          columns={run.labels.map((name, at) => ({
            kind: 'text',
            name,
            width: 110,
            cell: (row: string[]) => <Value text={row[at]!} />,
          }))}
        />
      )}
    </section>
  ))
