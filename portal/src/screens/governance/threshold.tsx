// How many lost keys the network survives, on the page of the members.
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { useLocation } from 'wouter'
import { invitedMargins, marginsQuery } from '../../api/margins'
import type * as api from '../../api/portal'
import { propose } from '../../intents'
import { MarginsView } from '../../network/margins'
import { confirmRaise, setThreshold } from '../../propose/member_change'
import { useDerived } from '../../ui/derived'
import { Button, ProblemView } from '../../ui/ui'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'

// PresentMargins also offers a higher threshold. That is needed after admissions that were open at the same time.
export function PresentMargins({ n }: { n: api.Network }) {
  const [signing, setSigning] = useState(0) // the threshold, kept: the server reports the holders
  const [, go] = useLocation()
  const q = useQuery({ ...marginsQuery(n.name), refetchInterval: 5000 })
  // With two holders, a higher threshold would only exchange one danger for another.
  const fit = q.data?.fit && q.data.fit < q.data.now.participants ? q.data.fit : 0
  const present = useDerived(async () => (signing ? confirmRaise(n.name, signing) : undefined), [n.name, signing])
  const title = `Propose to require ${signing || fit} shares`
  return (
    <>
      <MarginsView
        q={q}
        actions={
          fit > 0 && (
            <Button why={n.refused?.govern} onPress={() => setSigning(fit)}>
              {title}
            </Button>
          )
        }
      />
      <SignDialog
        network={n.name}
        title={title}
        open={signing > 0}
        disabled={present.value === undefined}
        onClose={() => setSigning(0)}
        make={() => toSign('proposal', propose(n.status.appUri, [setThreshold(signing)]))}
        onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
      >
        <p className="prose">The present recovery threshold is {present.value ?? '…'}.</p>
        {present.error !== undefined && <ProblemView error={present.error} />}
      </SignDialog>
    </>
  )
}

const PAUSE = 400 // milliseconds without typing before the margins follow

// InvitedMargins shows the margins with the organisations that are about to be invited, or with one more member.
export function InvitedMargins({ n, names, recovery }: { n: api.Network; names: string[]; recovery: boolean }) {
  const latest = names.join('\n') || 'the new member'
  const [text, setText] = useState(latest)
  useEffect(() => {
    const timer = setTimeout(() => setText(latest), PAUSE)
    return () => clearTimeout(timer)
  }, [latest])
  const q = useQuery({
    queryKey: ['margins', n.name.toLowerCase(), 'invited', text, recovery],
    queryFn: () => invitedMargins(n.name, text.split('\n'), recovery),
    placeholderData: keepPreviousData,
    gcTime: 0,
    retry: false,
  })
  return <MarginsView q={q} />
}
