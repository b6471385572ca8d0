// What the portal says in place of that which only hosts and members can do for an attached network.
import { Link } from 'wouter'
import { Crumb, type PageProps } from '../../network/page'
import { outage } from '../../network/state'
import { Notice, Title } from '../../ui/ui'
import { WithoutKeeper } from '../recovery/without_keeper'

const Manual = () => <Link href="/docs/reference/managed-networks#attached-networks">Attached networks</Link>

function whyNot({ n }: PageProps, page: string) {
  if (/^(requests|logs|incidents|upgrades)$/.test(page))
    return 'Others run the nodes of this network, so only they see what the nodes log, and only they upgrade them.'
  return n.personal
    ? 'This page needs a server, and this portal runs without one.'
    : 'This server cannot read the network’s ledger files. Under Settings, an owner can attach it again, with an address for files.'
}

export function NotOffered({ page, ...p }: PageProps & { page: string }) {
  return (
    <>
      <Title crumb={<Crumb n={p.n} />}>Not in this portal</Title>
      <p className="prose">
        {whyNot(p, page)} See <Manual />.
      </p>
    </>
  )
}

// AttachedOutage replaces the steps of a recovery. Each host offers a ledger under its own key, and the page can compare none.
export function AttachedOutage({ n, trust }: PageProps) {
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Recovery</Title>
      <Notice tone="failed">The server reports that {outage(n)?.message}.</Notice>
      <p className="prose">
        This server does not run the nodes. If too few of them return, the hosts start a{' '}
        <Link href="/docs/operate/disaster-recovery#offers-of-seats">recovery</Link>, and the members’ keepers approve
        it. This page then follows by itself.
      </p>
      <WithoutKeeper n={n} trust={trust} />
    </>
  )
}
