// The page for a network whose key is not the pinned one.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { getIdentity } from '../commands'
import * as db from '../crypto/db'
import { replaced } from '../crypto/pin'
import type { PageProps } from '../network/page'
import { Cli, Drop, Field, Loading, Panel, plain } from '../ui/ui'
import { readBase64 } from '../verify/chosen_file'
import { followTo, importFile } from './file'
import { WhyNotFollowed } from './parts'

const digits = (s: string) => s.replace(/[\s:]/g, '').toLowerCase()
const groups = (s: string) => s.replace(/.{4}/g, '$& ').trim()

export function IdentityChanged({ n, trust }: PageProps) {
  const [typed, setTyped] = useState('')
  const pinned = trust.pin!
  const current = trust.current!
  const { data, error, isFetched } = useQuery({
    queryKey: ['follow', pinned.network, pinned.key, current],
    meta: { signed: true },
    retry: false,
    gcTime: 0,
    refetchInterval: 3000,
    queryFn: () => followTo(n.name, current),
  })
  if (!isFetched || data?.trusted) return <Loading what="the members’ signatures for the new identity" />
  const lost = data?.refusal?.reason === 'floor'
  const matches = (text: string) => [current, trust.digest].includes(digits(text))
  // The whole fingerprint is the confirmation. Only the user's input pins, never a response of the server.
  const enter = async (text: string) => {
    setTyped(text)
    if (matches(text))
      await db.putPin({ ...(await replaced(pinned, current, n.status.serviceCertificate!)), how: 'by you' })
  }
  return (
    <Panel tone="red" title="The identity of the service has changed">
      <div role="alert" className="stack">
        <p className="prose">
          The managed service reports another identity for <b>{n.name}</b> than this browser has pinned. A recovery or a
          restore changes the identity, but so does an attack. This browser blocks the network until{' '}
          {pinned.trustFile && !lost && 'members have signed the succession, or '}you confirm the new identity.
        </p>
        {data && <WhyNotFollowed result={data} />}
        {error && <p className="prose comparison">Cannot check the succession: {plain(error.message)}</p>}
        <dl className="facts">
          <dt>Pinned ({db.origins[pinned.how]})</dt>
          <dd className="hash">{groups(pinned.key)}</dd>
          <dt>Reported now</dt>
          <dd className="hash">{groups(current)}</dd>
        </dl>
        <p className="prose">
          {lost
            ? 'To accept this loss'
            : 'To vote or sign for the recovery as a member, or to go on without signatures'}
          , ask another member or the operator for the new fingerprint, by phone or in person. They can print it with:
        </p>
        <Cli line={getIdentity(n.status.appUri)} />
        <Field
          label="Fingerprint of the new identity, 64 hex digits"
          value={typed}
          onChange={text => void enter(text)}
          hint="If it matches, this browser pins the new identity"
          error={
            digits(typed).length >= 64 && !matches(typed)
              ? 'This fingerprint differs from the reported one.'
              : undefined
          }
        />
        <Drop
          label="Or a trust file from a member"
          onFiles={async ([f]) => f && importFile(n.name, current, await readBase64(f), lost)}
        />
      </div>
    </Panel>
  )
}
