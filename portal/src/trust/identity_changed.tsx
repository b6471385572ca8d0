// What the pages of a network say while its key is not the pinned one.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { Link, useLocation } from 'wouter'
import { getIdentity } from '../commands'
import * as db from '../crypto/db'
import { replaced } from '../crypto/pin'
import { useMembers } from '../network/members'
import type { PageProps } from '../network/page'
import { cannotOpen, quorumLost } from '../network/state'
import { Button, Cli, Drop, Field, Loading, Mark, Name, Notice, Panel, plain } from '../ui/ui'
import { readBase64 } from '../verify/chosen_file'
import { sentence } from '../verify/steps'
import { useApprovals } from './approved'
import { canApprove, useChange } from './change'
import { followTo, importFile } from './file'
import { WhyNotFollowed } from './parts'

const digits = (s: string) => s.replace(/[\s:]/g, '').toLowerCase()

export function IdentityChanged(p: PageProps) {
  const { n, trust } = p
  const [path] = useLocation()
  const { loading, followed, error, review, isRecovery, lost } = useChange(p)
  const members = useMembers(n.name)
  const hasApproved = Object.keys(useApprovals(p)).length > 0
  const acceptLoss = useMutation({ mutationFn: () => followTo(n.name, trust.current!, true) })
  if (loading || (isRecovery && review && members.loading))
    return <Loading what="the members’ signatures for the new identity" />
  const unchecked = error ?? acceptLoss.error
  const failure = unchecked && (
    <p className="prose comparison">Cannot check the members’ signatures: {plain(unchecked.message)}</p>
  )
  if (!isRecovery)
    return (
      <Panel tone="red" title="The identity of the service has changed">
        <div role="alert" className="stack">
          <p className="prose">
            The managed service reports another identity for{' '}
            <b>
              <Name>{n.name}</Name>
            </b>{' '}
            than this browser knows. This browser finds no recovery that explains it, so this can be an attack. Until
            you confirm the new identity, pages show only what the managed service reports.
          </p>
          {review?.refusal && <p className="prose comparison">{sentence(plain(review.refusal.text))}</p>}
          {followed && <WhyNotFollowed result={followed} />}
          {failure}
        </div>
        <Confirm {...p} lost={lost} />
      </Panel>
    )
  const recovery = `/networks/${n.name}/recovery`
  const elsewhere = path.toLowerCase() !== recovery.toLowerCase()
  const decides = members.held.length > 0 && canApprove(review, trust.pin)
  const reason = followed?.refusal?.reason
  const isExpected = !reason || reason === 'not_open' || reason === 'floor'
  // The member's own part says all of this, if the page shows it, and its review has found the loss too.
  const hasPart = decides && !elsewhere && !quorumLost(n) && !cannotOpen(n)
  const isTold = hasPart && (!lost || !!review?.lost)
  if ((isTold || (decides && hasApproved)) && !failure && (isExpected || followed?.unsigned)) return null
  const { waiting } = n.status
  const keepers = waiting && !waiting.people
  const warns = lost && !isTold
  const actions = (
    <>
      {reason === 'floor' && !decides && (
        <Button disabled={acceptLoss.isPending} onPress={() => acceptLoss.mutate()}>
          Accept this loss
        </Button>
      )}
      {elsewhere && (
        <Link className="button" href={recovery}>
          Go to the recovery
        </Link>
      )}
    </>
  )
  return (
    <Notice tone={warns ? 'attention' : keepers ? 'working' : 'info'} actions={actions}>
      {warns ? (
        <p>
          <b>The recovery has lost transactions that you have seen.</b> A restore of a backup does that, but so does an
          attack.
        </p>
      ) : (
        <p>
          <b>{keepers ? 'Keepers are recovering the network' : 'Waiting for members'}</b>
          {waiting?.people && !!waiting.members?.length && `: ${plain(waiting.members.map(m => m.name).join(', '))}`}{' '}
          <Mark kind="reported" />
        </p>
      )}
      <p className="prose">
        {followed === null
          ? 'This browser has no trust file, so you have to confirm the new identity of the service. Until then,'
          : `Until ${reason === 'floor' ? 'you accept that' : 'members have approved the recovery'},`}{' '}
        pages show only what the managed service reports.
      </p>
      {warns && review?.refusal && <p className="prose comparison">{sentence(plain(review.refusal.text))}</p>}
      {followed && !isExpected && <WhyNotFollowed result={followed} />}
      {acceptLoss.data && <WhyNotFollowed result={acceptLoss.data} />}
      {failure}
      {!elsewhere && !decides && <ConfirmYourself {...p} lost={lost} />}
    </Notice>
  )
}

export const ConfirmYourself = (p: PageProps & { lost: boolean }) => (
  <details className="how">
    <summary>Confirm the new identity yourself</summary>
    <Confirm {...p} />
  </details>
)

// Confirm does not show the reported fingerprint: a copy of it would confirm nothing.
function Confirm({ n, trust, lost }: PageProps & { lost: boolean }) {
  const [typed, setTyped] = useState('')
  const pinned = trust.pin!
  const current = trust.current!
  const matches = (text: string) => [current, trust.digest].includes(digits(text))
  // The whole fingerprint is the confirmation. Only the user's input pins, never a response of the server.
  const enter = async (text: string) => {
    setTyped(text)
    if (matches(text))
      await db.putPin({ ...(await replaced(pinned, current, n.status.serviceCertificate!)), how: 'by you' })
  }
  return (
    <div className="stack">
      <p className="prose">
        {lost ? 'To accept this loss' : 'To go on without members’ signatures'}, ask another member or the operator for
        the new fingerprint, by phone or in person. They can print it with:
      </p>
      <Cli line={getIdentity(n.status.appUri)} />
      <Field
        label="Fingerprint of the new identity, 64 hex digits"
        value={typed}
        onChange={text => void enter(text)}
        hint="If it matches, this browser accepts the new identity"
        error={
          digits(typed).length >= 64 && !matches(typed) ? 'This fingerprint differs from the reported one.' : undefined
        }
      />
      <Drop
        label="Or a trust file from a member"
        onFiles={async ([f]) => f && importFile(n.name, current, await readBase64(f), lost)}
      />
    </div>
  )
}
