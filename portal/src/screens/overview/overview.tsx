// A network's first page: its health, what to do, and how to connect.
import { Suspense } from 'react'
import { Link } from 'wouter'
import { lazyPage } from '../../app/lazy'
import { lacks } from '../../network/kind'
import type { PageProps } from '../../network/page'
import { ready, readyWords, stale, stateOf } from '../../network/state'
import { Badge, Name, Time, Title } from '../../ui/ui'
import { Numbers } from './numbers'
import { Tasks } from './tasks'

const Connect = lazyPage(() => import('../../connect/panel'), 'Connect')
const Renewals = lazyPage(() => import('../../call/renewal'), 'Renewals')

// old is set while the state of the network cannot be read.
export function Overview({ n, trust, old }: PageProps & { old: boolean }) {
  const at = `/networks/${n.name}`
  const up = ready(n) > 0
  const proven = trust.state !== 'changed'
  const [tone, word] = old
    ? (['unknown', 'Unknown'] as const)
    : proven || stateOf(n)[0] !== 'healthy'
      ? stateOf(n)
      : (['attention', 'New identity'] as const)
  const lead = !old && !stale(n) && (
    <>
      Nodes: <Link href={`${at}/nodes`}>{readyWords(n)}</Link>.
      {!lacks(n, 'backups') && (
        <>
          {' '}
          Last backup:{' '}
          <Link href={`${at}/backups`}>
            <Time at={n.status.lastBackup?.at} />
          </Link>
          .
        </>
      )}
    </>
  )
  return (
    <>
      <Title crumb={<Link href="/networks">Networks</Link>} state={<Badge tone={tone}>{word}</Badge>} lead={lead}>
        <Name>{n.name}</Name>
      </Title>
      <Suspense>{up && proven && <Renewals n={n} />}</Suspense>
      <Numbers n={n} old={old} />
      <Tasks n={n} trust={trust} old={old} />
      <Suspense>{proven && <Connect key={n.name} n={n} trust={trust} />}</Suspense>
    </>
  )
}
