// Rows of earlier transactions. The job cannot rewrite those, so they keep their versions for ever.
import type { Change, KeyPart } from 'synod:db'
import { refuseChangedDefault } from './defaults'
import type { Definition } from './definition'
import { envelopeOf } from './envelope'
import { countsAs, readRow } from './row'
import { isUpgraded, loadState } from './state'
import { hexOf } from './store'

interface Changed {
  key: KeyPart[] | string
  row: unknown
  upgraded?: true
}

export function lastWrite(rows: KvMap, key: ArrayBuffer): number | undefined {
  const value = rows.get(key)
  return value && (envelopeOf(value).writtenAt ?? rows.getVersionOfPreviousWrite(key))
}

const isOlder = (table: Definition, value: ArrayBuffer) => countsAs(table, envelopeOf(value).version) < table.version

/** Once an upgrade has passed the check, the schema is not asked again: it may have become stricter since. */
export function readPastRow(table: Definition, key: ArrayBuffer, value: ArrayBuffer): unknown {
  refuseChangedDefault(table)
  const passed = isOlder(table, value) && isUpgraded(table, loadState(table))
  return passed ? readRow(table, key, value, false) : readRow(table, key, value)
}

export function changesOf(table: Definition, change: Change): Changed[] {
  const changed: Changed[] = []
  for (const { map, key, value } of change.writes) {
    if (map !== table.name) continue
    const found = value ? writeOf(table, change, key, value) : { row: undefined }
    if (found) changed.push({ key: table.layout.decode(hexOf(key)), ...found })
  }
  return changed
}

function writeOf(table: Definition, change: Change, key: ArrayBuffer, value: ArrayBuffer) {
  // A rewrite of 0.4.0 may have spanned any number of versions.
  const { version, writtenAt, from = 1 } = envelopeOf(value)
  const rewritten = writtenAt !== undefined
  // A new index would else send each row to each follower again. But a rewrite stands in for what is left out below.
  if (rewritten && !lacksUpgrade(table, from, version)) return undefined
  try {
    const row = readPastRow(table, key, value)
    return rewritten ? { row, upgraded: true as const } : { row }
  } catch (error) {
    if (isReplaced(table, change, key, value)) return undefined
    throw error
  }
}

function lacksUpgrade(table: Definition, from: number, to: number): boolean {
  for (let version = from; version < to; version++) {
    if (!table.upgrade[version]) return true
  }
  return false
}

/** Whether a follower gets a later row in the place of one that cannot be upgraded. */
function isReplaced(table: Definition, change: Change, key: ArrayBuffer, value: ArrayBuffer): boolean {
  if (!isOlder(table, value) || !isUpgraded(table, loadState(table))) return false
  const { version, writtenAt } = envelopeOf(value)
  if (lacksUpgrade(table, countsAs(table, version), table.version)) return true
  const { transactionId } = change as { transactionId?: string }
  const seqno = writtenAt ?? Number(transactionId?.split('.')[1])
  return (lastWrite(table.rows, key) ?? Infinity) > seqno
}
