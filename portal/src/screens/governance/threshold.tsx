// How many lost keys the network survives, on the page of the members.
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { useSearch } from 'wouter'
import { invitedMargins } from '../../api/margins'
import type * as api from '../../api/portal'
import { MarginsView } from '../../network/margins'
import { useRaise } from '../../propose/raise'

// PresentMargins also offers a higher threshold. A task of the overview links to that offer.
export function PresentMargins({ n }: { n: api.Network }) {
  const asked = Number(new URLSearchParams(useSearch()).get('raise'))
  const { q, button, dialog } = useRaise(n, Number.isInteger(asked) ? asked : 0)
  return (
    <>
      <MarginsView q={q} actions={button} />
      {dialog}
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
