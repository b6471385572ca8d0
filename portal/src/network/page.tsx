// What all pages of one network have in common.
import { Link } from 'wouter'
import type { Network } from '../api/portal'
import type { Trust } from './trust'

export interface PageProps {
  n: Network
  trust: Trust
}

export function Crumb({ n }: { n: Network }) {
  return (
    <>
      <Link href="/networks">Networks</Link> /{' '}
      <Link href={`/networks/${n.name}`} translate="no">
        {n.name}
      </Link>
    </>
  )
}
