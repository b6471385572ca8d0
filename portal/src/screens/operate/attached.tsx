// What the portal says in place of that which only hosts and members can do for an attached network.
import { Link } from 'wouter'
import * as commands from '../../commands'
import { Crumb, type PageProps } from '../../network/page'
import { outage } from '../../network/state'
import { Cli, Notice, Title } from '../../ui/ui'

const Manual = () => <Link href="/docs/reference/managed-networks#attached-networks">Attached networks</Link>

export function NotOffered({ n }: PageProps) {
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Not on this server</Title>
      <p className="prose">
        This network is attached, so only its hosts have the nodes’ logs, and only they upgrade the nodes.{' '}
        {!n.attached?.hasFiles && 'For the ledger and for backups, an owner attaches it with an address for files. '}
        See <Manual />.
      </p>
    </>
  )
}

// AttachedOutage replaces the steps of a recovery. Each host offers a ledger under its own key, and the page can compare none.
export function AttachedOutage({ n }: Pick<PageProps, 'n'>) {
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Recovery</Title>
      <Notice tone="failed">The server reports that {outage(n)?.message}.</Notice>
      <p className="prose">
        This server does not run the nodes. If too few of them return, the hosts start a{' '}
        <Link href="/docs/operate/disaster-recovery#offers-of-seats">recovery</Link>, and the members’ keepers approve
        it. A member without a keeper needs a copy of the key, from <Link href="/keys">Keys</Link>, and runs:
      </p>
      <Cli line={commands.approveRecovery(n.status.appUri)} />
    </>
  )
}
