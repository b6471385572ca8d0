import type { ReactNode } from 'react'
import { Link } from 'wouter'
import type * as api from '../../api/portal'
import { recover } from '../../intents'
import { Act } from '../../network/act'
import { memberName } from '../../network/members'
import { isOperator, isVoter } from '../../operator'
import { OperationSteps } from '../../network/operation_steps'
import { Glyph, Panel, Status, count, type Tone } from '../../ui/ui'
import type { Next, Recovering } from './next_step'

interface Person {
  name: string
  done: boolean
}
const People = ({ all }: { all: Person[] }) => (
  <ul className="people">
    {all.map(p => (
      <li key={p.name}>
        <Glyph tone={p.done ? 'healthy' : 'stopped'} /> {p.name}
        <span className="sr">{p.done ? ' has done it' : ' has not done it yet'}</span>
      </li>
    ))}
  </ul>
)

// Steps is the way to the open service. The present step has the action.
export function Steps({
  n,
  lost,
  next,
  members,
  recovery,
  ballots,
  threshold,
  holders,
  action,
}: {
  n: api.Network
  lost: boolean
  next?: Next
  members: api.Member[]
  recovery?: Recovering
  ballots?: Record<string, string>
  threshold?: number
  holders: api.Member[]
  action?: ReactNode
}) {
  const names = (all: api.Member[], isDone: (m: api.Member) => boolean): Person[] =>
    all.map(m => ({ name: memberName(m, m.memberId), done: isDone(m) })).sort((a, b) => a.name.localeCompare(b.name))
  const people = members.filter(isVoter)
  const byMembers = holders.some(m => !isOperator(m)) || !members.length
  const status = recovery?.service_status
  const now = lost
    ? 0
    : !recovery || status === 'Open'
      ? 1
      : status === 'Recovering'
        ? 2
        : next?.act === 'share'
          ? 3
          : 4
  const steps: { who: string; title: string; text: ReactNode; people?: Person[] }[] = [
    {
      who: 'Operator',
      title: 'Recover the network',
      text: 'The lost nodes are abandoned. The service restarts from the longest ledger that is left, at the same address. If enough nodes return before that, it resumes by itself.',
    },
    { who: 'Managed service', title: 'New nodes start', text: 'They read the ledger up to its last signature.' },
    ...(byMembers
      ? [
          {
            who: 'Members',
            title: 'Vote to open the service',
            text: 'The service has a new identity. A majority of the members confirms that it continues the old service.',
            people: names(people, m => now > 2 || !!ballots?.[m.memberId]),
          },
          {
            who: threshold ? `Any ${threshold} of the ${count(holders.length, 'holder')}` : 'Holders of shares',
            title: 'Submit the recovery shares',
            text: 'The shares decrypt the private data.',
            people: names(holders, m => now > 3 || !!recovery?.members?.[m.memberId]),
          },
        ]
      : []),
    {
      who: 'Managed service',
      title: 'The service opens',
      text: 'It decrypts the private data, starts the missing nodes, and accepts writes again.',
    },
    {
      who: 'Members',
      title: 'Sign the succession',
      text: 'Clients with a trust file then go on by themselves. If you have approved, voted or submitted a share here, keep this page open: it signs for you. A copy under a new name needs no succession.',
    },
  ]
  const at = byMembers ? now : Math.min(now, 2)
  return (
    <Panel title="The way to the open service">
      <ol className="way">
        {steps.map((s, i) => {
          const tone: Tone =
            i < at ? 'healthy' : i > at ? 'stopped' : lost || next?.who.length ? 'attention' : 'working'
          return (
            <li key={s.title} aria-current={i === at ? 'step' : undefined}>
              <Glyph tone={tone} />
              <div className="tight">
                <p>
                  <b>{s.title}</b> <span className="tag">{s.who}</span>{' '}
                  {i < at && <span className="small muted">done</span>}
                </p>
                {i >= at && <p className="muted">{s.text}</p>}
                {s.people && s.people.length > 0 && i >= at && <People all={s.people} />}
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
          <b>The service gets a new identity.</b> Clients and browsers with a trust file follow once members have signed
          its succession. Others need the new service certificate.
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
