// Routine work, which lists fold away. What has failed, was refused or still runs is never housekeeping.
import type * as api from '../api/portal'
import { Check, number } from '../ui/ui'

const ROUTINE_OPERATIONS = ['backup', 'rehearse', 'renew']
const ROUTINE_REQUESTS = [...ROUTINE_OPERATIONS, 'checkNameAvailability', 'govern/stateDigests/update']

export const isRoutineOperation = (o: api.Operation) => o.status === 'Succeeded' && ROUTINE_OPERATIONS.includes(o.kind)

// shortAction turns Microsoft.ConfidentialLedger/managedCCFs/backup/action into backup.
export const shortAction = (action: string) =>
  action
    .replace(/^Microsoft\.[A-Za-z]+\//, '')
    .replace(/^(managedCCFs|ledgers)\//, '')
    .replace(/\/action$/, '')

export const isRoutineRequest = (e: api.Audit) =>
  /^(2\d\d|accepted)\b/.test(e.result) && ROUTINE_REQUESTS.includes(shortAction(e.action))

// ShowHousekeeping says how many rows are folded away, so that a list never looks complete when it is not.
export function ShowHousekeeping({
  rows,
  value,
  onChange,
}: {
  rows: number
  value: boolean
  onChange: (v: boolean) => void
}) {
  if (!rows) return null
  return (
    <Check value={value} onChange={onChange}>
      Show housekeeping ({number(rows)})
    </Check>
  )
}
