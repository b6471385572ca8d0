// The check of a recovery, and the one decision that it needs of a member.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import * as commands from '../../commands'
import { canDecrypt, type Held } from '../../crypto/keys'
import { useUnlock } from '../../lock/unlock'
import type { PageProps } from '../../network/page'
import { setApproval, type Approval } from '../../trust/approval'
import { useApprovals } from '../../trust/approved'
import { lostBallots } from '../../trust/ballots'
import { canApprove, useReview, type Reviewed } from '../../trust/change'
import { ConfirmYourself } from '../../trust/identity_changed'
import { otherNetworks } from '../../trust/share'
import type { Consent } from '../../trust/tasks'
import { useDerived } from '../../ui/derived'
import { Button, Cli, Drop, Facts, Hash, Mark, Name, Panel, ProblemView } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { Doubts, Refusal, isAnswered } from './doubts'
import { LiftRemovals } from './lift'
import { ShareExposure, SharedKey, Statement, UncomparedPin } from './share_check'

const proofs = {
  evidence: 'The hardware attests that your policy allows its code.',
  host: 'The operator has vouched for it.',
  own: 'You have approved it elsewhere.',
}

interface Props extends PageProps {
  held: Held[]
  threshold?: number
}

export function Approve(p: Props) {
  const [policy, setPolicy] = useState<string>()
  const { data: review, error } = useReview(p, policy)
  const approvals = useApprovals(p)
  const keys = p.held.filter(k => !approvals[k.memberId])
  if (!keys.length || (!review && policy === undefined)) return null
  const proven = review && canApprove(review, p.trust.pin)
  return (
    <Panel title="Your part">
      {review?.refusal && <Refusal finding={review.refusal} network={p.n.name} />}
      <LiftRemovals network={p.n.name} doubts={review?.doubts} />
      {review?.readmits && <Refusal finding={review.readmits} network={p.n.name} />}
      {((review?.refusal && review.refusal.kind !== 'banned') || policy !== undefined) && (
        <Drop label="Your policy file" onFiles={async ([f]) => setPolicy(f && (await readBase64(f)))} />
      )}
      {error && <ProblemView error={error} />}
      {proven && <Decision key={`${review.id} ${review.lost}`} {...p} held={keys} review={review} />}
      {review && !proven && !review.refusal && (
        <p className="prose">
          Nothing that this browser knew before proves the new identity yet. If that lasts, confirm the identity
          yourself above. This page then leads you through each step.
        </p>
      )}
      <details className="how">
        <summary>Details for auditors, and other ways to approve</summary>
        <div className="stack">
          {proven && <Facts rows={[['New identity', <Hash value={review.recovery.service_key} />]]} />}
          {proven && <Statement checked={review.recovery} />}
          <Cli line={commands.approveRecovery(p.n.status.appUri)} />
          {proven && <ConfirmYourself {...p} lost={!!review.lost} />}
        </div>
      </details>
    </Panel>
  )
}

function Decision({ n, trust, held, threshold, review }: Props & { review: Reviewed }) {
  const [consent, setConsent] = useState<Consent>({})
  const { recovery } = review
  const holders = held.filter(canDecrypt)
  const others = useDerived(
    () => Promise.all(holders.map(k => otherNetworks(n.name, k))),
    [n.name, holders.map(k => k.memberId).join()],
  ).value
  const ballots = useDerived(() => lostBallots(recovery.previous), [recovery.digest])
  return (
    <>
      <p className="prose">
        This browser has checked the recovery. {proofs[review.proof!]}{' '}
        {recovery.seen && !review.doubts && 'Nothing that you have seen is lost. '}
        <Mark kind={recovery.hardware ? 'verified' : 'reported'} />
      </p>
      <Doubts verdict={review} ballots={ballots.value} consent={consent} onChange={setConsent} />
      {trust.pin?.how === 'first seen' && <UncomparedPin pin={trust.pin} />}
      <p className="prose">
        Approving sends your vote{holders.length > 0 && ' and your share'}, and leads clients to this service. You
        cannot withdraw it, so approve only if the old service has stopped.
      </p>
      {holders.length > 0 && <ShareExposure checked={recovery} threshold={threshold} />}
      {!recovery.hardware && <SharedKey others={[...new Set(others?.flat())]} />}
      {held.map(key => (
        <ApproveAs
          key={key.memberId}
          n={n}
          by={key}
          review={{ ...review, consent }}
          disabled={!others || !(ballots.value || ballots.error) || !isAnswered(review, consent)}
        />
      ))}
    </>
  )
}

function ApproveAs({ n, by, review, disabled }: { n: Props['n']; by: Held; review: Approval; disabled: boolean }) {
  const unlocking = useUnlock(by)
  const { mutate, error } = useMutation({
    mutationFn: async (reviewed: Approval) => {
      await unlocking.open()
      await setApproval(n.name, by.memberId, reviewed)
    },
  })
  const approve = () => mutate(review)
  const why = n.refused?.govern
  return (
    <>
      {error && <ProblemView error={error} />}
      {unlocking.field('Approve', disabled || why ? undefined : approve)}
      <div className="row">
        <Button kind="primary" why={why} disabled={disabled} onPress={approve}>
          Approve as <Name>{by.label}</Name>
        </Button>
      </div>
    </>
  )
}
