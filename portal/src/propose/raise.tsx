// The offer of a higher recovery threshold. A network needs it if its constitution has not raised the threshold.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation } from 'wouter'
import { marginsQuery } from '../api/margins'
import type * as api from '../api/portal'
import { propose } from '../intents'
import { SignDialog } from '../signing/dialog'
import { toSign } from '../signing/message'
import { useDerived } from '../ui/derived'
import { Notice, ProblemView } from '../ui/ui'
import { confirmRaise, raiseThreshold } from './member_change'
import { VoterButton } from '../network/voter'

// asked is a threshold whose proposal opens at once, or 0.
export function useRaise(n: api.Network, asked = 0) {
  const [signing, setSigning] = useState(asked) // the threshold, kept: the server reports the holders
  const [, go] = useLocation()
  const q = useQuery({ ...marginsQuery(n.name), refetchInterval: 5000 })
  const fit = q.data?.fit ?? 0
  const present = useDerived(async () => (signing ? confirmRaise(n.name, signing) : undefined), [n.name, signing])
  const title = `Propose to require ${signing || fit} shares`
  const button = fit > 0 && <VoterButton onPress={() => setSigning(fit)}>{title}</VoterButton>
  const dialog = (
    <SignDialog
      network={n.name}
      title={title}
      open={signing > 0}
      disabled={present.value === undefined}
      onClose={() => setSigning(0)}
      make={() => toSign('proposal', propose(n.status.appUri, raiseThreshold(signing)))}
      onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
    >
      <p className="prose">The present recovery threshold is {present.value ?? '…'}.</p>
      {present.error !== undefined && <ProblemView error={present.error} />}
    </SignDialog>
  )
  return { q, button, dialog }
}

// RaiseOffer is for a member who has just become active.
export function RaiseOffer({ n }: { n: api.Network }) {
  const { button, dialog } = useRaise(n)
  return (
    <>
      {button && (
        <Notice tone="attention" actions={button}>
          The recovery threshold is now less than a majority of the members with a share.
        </Notice>
      )}
      {dialog}
    </>
  )
}
