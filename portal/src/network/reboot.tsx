// What would happen if all nodes stopped now, in the sentence that synod network show prints too.
import type { Network } from '../api/portal'
import { Glyph, Mark, plain } from '../ui/ui'
import { hasSeats } from './kind'
import { stale } from './state'

// old is set while the state of the network cannot be read.
export const rebootOf = (n: Network, old?: boolean) => (old || stale(n) ? undefined : n.status.reboot)

export function RebootOutcome({ n, old }: { n: Network; old?: boolean }) {
  const reboot = rebootOf(n, old)
  if (n.attached && !hasSeats(n))
    return <p className="muted">Only those who run the nodes know what a reboot would mean.</p>
  if (!reboot) return <p className="muted">This is known only while the service is open and observed.</p>
  const intended = (n.afterReboot ?? 'People') === 'People'
  return (
    <p className="prose">
      <Glyph tone={reboot.outcome !== 'People' ? 'healthy' : intended ? 'stopped' : 'attention'} /> After a reboot,{' '}
      {plain(reboot.message)}. <Mark kind="reported" />
    </p>
  )
}
