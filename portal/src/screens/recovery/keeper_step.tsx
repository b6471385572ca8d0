// The keeper of a member whose key is in this browser, in an attached network. Each host offers a recovery under its
// own key, and a page can compare none of them. So that member takes part in a recovery only through a keeper.
import { useState } from 'react'
import type * as api from '../../api/portal'
import type { Held } from '../../crypto/keys'
import { memberName, useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { outage } from '../../network/state'
import { isOperator } from '../../operator'
import { useAwaitsKeeper } from '../../signing/keeper_first'
import { Button, Name, Notice } from '../../ui/ui'
import { SetUpKeeper } from './keeper_setup'

// With asks, the page also has a notice for an active member without a keeper, such as one who has replaced its key.
type Props = PageProps & { asks: boolean }

export function KeeperStep(p: Props) {
  const { held, members } = useMembers(p.n.name)
  return held.map(own => (
    <OfMember key={own.memberId} {...p} own={own} member={members.find(m => m.memberId === own.memberId)!} />
  ))
}

function OfMember({ n, trust, asks, own, member }: Props & { own: Held; member: api.Member }) {
  const awaited = useAwaitsKeeper(n, member)
  const hasFile = !!member.keeper?.key
  const [open, setOpen] = useState(awaited && !hasFile)
  if (n.refused?.govern || isOperator(member)) return null
  if (open) return <SetUpKeeper n={n} pin={trust.pin} own={own} onClose={() => setOpen(false)} />
  if (trust.state !== 'pinned' || outage(n)) return null
  const name = <Name>{memberName(member, member.memberId)}</Name>
  const setUp = <Button onPress={() => setOpen(true)}>Set up your keeper</Button>
  if (awaited)
    return (
      <Notice tone="attention" actions={setUp}>
        <p>
          <b>{name} has not joined yet.</b>{' '}
          {hasFile
            ? 'The keeper’s file is made, but the keeper has not reported that it is ready. You can join when it has.'
            : 'A browser cannot approve a recovery of this network, so you need a keeper first.'}
        </p>
      </Notice>
    )
  if (!asks || hasFile) return null
  return (
    <Notice tone="attention" actions={setUp}>
      <p>
        <b>{name} has no keeper.</b> A browser cannot approve a recovery of this network, so the members would lack your
        vote
        {member.publicEncryptionKey && ' and your share'} then.
      </p>
    </Notice>
  )
}
