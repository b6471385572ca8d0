// What would happen if all nodes stopped now.
import type { Network } from '../api/portal'
import { Mark, Status, plain } from '../ui/ui'
import { sentence } from '../verify/steps'
import { stale } from './state'

const outcomes = {
  SealedResume: 'The nodes would resume by themselves',
  Operator: 'The managed service would recover the network alone',
  Keepers: 'Keepers would open the network again',
  People: 'The network would wait for members',
}

// old is set while the state of the network cannot be read.
export const rebootOf = (n: Network, old?: boolean) => (old || stale(n) ? undefined : n.status.reboot)

export function RebootOutcome({ n, old }: { n: Network; old?: boolean }) {
  const reboot = rebootOf(n, old)
  if (!reboot) return <p className="muted">This is known only while the service is open and observed.</p>
  const intended = (n.afterReboot ?? 'People') === 'People'
  return (
    <div className="tight">
      <p>
        <Status tone={reboot.outcome !== 'People' ? 'healthy' : intended ? 'stopped' : 'attention'}>
          {outcomes[reboot.outcome]}
        </Status>
      </p>
      <p className="prose muted">
        {sentence(plain(reboot.message))} <Mark kind="reported" />
      </p>
    </div>
  )
}
