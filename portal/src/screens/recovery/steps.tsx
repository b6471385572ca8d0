import type { ReactNode } from 'react'
import { Link } from 'wouter'
import type * as api from '../../api/portal'
import { recover } from '../../intents'
import { Act } from '../../network/act'
import { isOperator } from '../../operator'
import { OperationSteps } from '../../network/operation_steps'
import { Glyph, Panel, Status, type Tone } from '../../ui/ui'
import type { Next, Recovering } from './next_step'

// Steps is the way to the open service. The present step has the action.
export function Steps({
  n,
  lost,
  next,
  members,
  recovery,
  holders,
  action,
}: {
  n: api.Network
  lost: boolean
  next?: Next
  members: api.Member[]
  recovery?: Recovering
  holders: api.Member[]
  action?: ReactNode
}) {
  const byMembers = holders.some(m => !isOperator(m)) || !members.length
  const status = recovery?.service_status
  const approving = byMembers && (status === 'Recovering' || next?.act === 'share')
  const steps = [
    { title: 'Recover the network', due: lost },
    { title: 'New nodes start', due: !recovery || status === 'Open' },
    ...(byMembers ? [{ title: 'Members approve', due: approving }] : []),
    { title: 'The service opens', due: true },
  ]
  const at = steps.findIndex(s => s.due)
  return (
    <Panel title="The way to the open service">
      <ol className="way">
        {steps.map((s, i) => {
          const tone: Tone = i < at ? 'healthy' : i > at ? 'stopped' : lost ? 'attention' : 'working'
          return (
            <li key={s.title} aria-current={i === at ? 'step' : undefined}>
              <Glyph tone={tone} />
              <div className="tight">
                <p>
                  <b>{s.title}</b> {i < at && <span className="small muted">done</span>}
                </p>
                {i === at && lost && (
                  <p>If enough nodes return, the service resumes by itself. Otherwise, the operator recovers it.</p>
                )}
                {i === at && next?.text && <p>{next.text}</p>}
                {i === at && next && next.who.length > 0 && (
                  <p>
                    Waiting for: <b>{next.who.join(', ')}</b>
                  </p>
                )}
                {i === at && lost && (
                  <div className="row">
                    <RecoverButton n={n} />
                  </div>
                )}
                {i === at && action && <div className="row">{action}</div>}
                {i === at && at === 1 && n.operation && <OperationSteps op={n.operation} />}
              </div>
            </li>
          )
        })}
      </ol>
      {n.operation && (
        <p className="small">
          <Status tone="working">
            <Link href={`/operations/${n.operation.id}`}>Follow the operation</Link>
          </Status>
        </p>
      )}
    </Panel>
  )
}

const RecoverButton = ({ n }: { n: api.Network }) => (
  <Act
    danger
    primary
    stay
    intent={recover(n)}
    confirm={
      <>
        <p>
          The lost nodes are abandoned, and the remaining nodes are stopped. The service restarts from the longest
          ledger, at the same address.
        </p>
        <p>
          <b>Committed transactions can be lost:</b> the service continues without those that are only on disks that
          cannot be read now. Such disks are kept until you delete them.
        </p>
        <p>
          <b>The service gets a new identity.</b> Clients and browsers with a trust file follow once members have
          approved it. Others need the new service certificate.
        </p>
        <p>
          Members or their keepers then approve the recovery. This page leads them. If members have allowed sealed
          resume, the service keeps its identity and opens by itself. It also opens if no member holds a share.
        </p>
        {n.operation && <p>This cancels the running operation ({n.operation.kind}).</p>}
      </>
    }
  >
    Abandon the lost nodes and recover
  </Act>
)
