// What this browser trusts of a network, and who can read its data.
import { Crumb, type PageProps } from '../../network/page'
import { ready, silence } from '../../network/state'
import { EmptyState, Loading, Title } from '../../ui/ui'
import { ForAuditors } from './auditors'
import { WhatITrust } from './trust_file'
import { WhoCanRead } from './who_can_read'

// old is set while the state of the network cannot be read.
export function TrustPage({ n, trust, old }: PageProps & { old: boolean }) {
  const up = ready(n) > 0
  const { pin } = trust
  return (
    <>
      <Title crumb={<Crumb n={n} />}>Trust</Title>
      {trust.state === 'unknown' && <Loading what="what this browser trusts" />}
      {trust.state === 'none' && <EmptyState slim>The service has not started yet. {silence(n)}</EmptyState>}
      {pin && (
        <>
          <WhatITrust n={n} trust={trust} pin={pin} />
          <WhoCanRead n={n} up={up && !old} />
          <ForAuditors n={n} pin={pin} up={up} />
        </>
      )}
    </>
  )
}
