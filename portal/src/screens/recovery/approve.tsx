// The check of a recovery, and the one decision that it needs of a member.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import * as commands from '../../commands'
import { canDecrypt, type Held } from '../../crypto/keys'
import { useUnlock } from '../../lock/unlock'
import type { PageProps } from '../../network/page'
import { setApproval, type Approval } from '../../trust/approval'
import { useApprovals } from '../../trust/approved'
import { useReview, type Reviewed } from '../../trust/change'
import { otherNetworks } from '../../trust/share'
import type { Consent } from '../../trust/tasks'
import { useDerived } from '../../ui/derived'
import { Button, Cli, Drop, Facts, Hash, Mark, Panel, ProblemView, plain } from '../../ui/ui'
import { readBase64 } from '../../verify/chosen_file'
import { sentence } from '../../verify/steps'
import { Doubts, isAnswered } from './doubts'
import { ShareExposure, SharedKey, StatementDetails, UncomparedPin } from './share_check'

const proofs = {
  evidence: 'The hardware attests that code which your policy allows has made this key.',
  host: 'The operator has vouched for it, with a key that this browser knew before.',
  own: 'You have signed its succession elsewhere.',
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
  // Without a trust file from a node, this browser could not sign the succession.
  const file = p.trust.pin?.trustFile
  if (!keys.length || (!review && policy === undefined)) return null
  const proven = review?.proof && file && !file.relayed
  return (
    <Panel title="Your part">
      {review?.refusal && <p className="prose comparison">{sentence(plain(review.refusal.text))}</p>}
      {(review?.refusal || policy !== undefined) && (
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
        <summary>On the command line</summary>
        <Cli line={commands.approveRecovery(p.n.status.appUri)} />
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
  return (
    <>
      <Facts
        rows={[
          [
            'New identity',
            <>
              <Hash value={recovery.service_key} /> {proofs[review.proof!]}
            </>,
          ],
          [
            'Ledger',
            <>
              It ends at transaction {recovery.previous.last}.{' '}
              {recovery.seen &&
                !review.doubts &&
                `It contains ${recovery.seen.committed}, which you saw last${review.changed ? '' : ', and has the same members and rules'}. `}
              <Mark kind={recovery.hardware ? 'verified' : 'reported'} />
            </>,
          ],
        ]}
      />
      <StatementDetails checked={recovery} />
      <Doubts verdict={review} consent={consent} onChange={setConsent} />
      {trust.pin?.how === 'first seen' && <UncomparedPin pin={trust.pin} />}
      <p className="prose">
        If you approve, this browser votes to open the service{holders.length > 0 && ', sends your recovery share,'} and
        signs the succession, as far as these are still needed. Clients then follow the new identity. Approve only if
        the old service has stopped: you cannot withdraw a signature.
      </p>
      {holders.length > 0 && <ShareExposure checked={recovery} threshold={threshold} />}
      {!recovery.hardware && <SharedKey others={[...new Set(others?.flat())]} />}
      {held.map(key => (
        <ApproveAs
          key={key.memberId}
          n={n}
          by={key}
          review={{ ...review, consent }}
          disabled={!others || !isAnswered(review, consent)}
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
          Approve as {plain(by.label)}
        </Button>
      </div>
    </>
  )
}
