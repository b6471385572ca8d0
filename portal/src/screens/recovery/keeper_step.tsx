// The last step of joining an attached network. Each host offers a recovery under its own key, and a page can compare
// none of them. So a member whose key is in a browser takes part in a recovery only through a keeper.
import { useState } from 'react'
import type * as api from '../../api/portal'
import type { Held } from '../../crypto/keys'
import { memberName, useMembers } from '../../network/members'
import type { PageProps } from '../../network/page'
import { outage } from '../../network/state'
import { Button, Name, Notice } from '../../ui/ui'
import { SetUpKeeper } from './keeper_setup'

// With asks, the page has a notice until the member has a keeper. The member's tasks then say whether it runs.
type Props = PageProps & { asks: boolean }

export function KeeperStep(p: Props) {
  const { held, members } = useMembers(p.n.name)
  return held.map(own => (
    <OfMember key={own.memberId} {...p} own={own} member={members.find(m => m.memberId === own.memberId)!} />
  ))
}

function OfMember({ n, trust, asks, own, member }: Props & { own: Held; member: api.Member }) {
  const isActive = member.status === 'Active'
  // Nodes take a keeper only from an active member, so for one who joins, the dialog opens at that moment.
  const [open, setOpen] = useState(!isActive)
  if (!isActive || n.refused?.govern) return null
  if (open) return <SetUpKeeper n={n} pin={trust.pin} own={own} onClose={() => setOpen(false)} />
  if (!asks || member.keeper?.key || trust.state !== 'pinned' || outage(n)) return null
  return (
    <Notice tone="attention" actions={<Button onPress={() => setOpen(true)}>Set up your keeper</Button>}>
      <p>
        <b>
          <Name>{memberName(member, member.memberId)}</Name> has no keeper.
        </b>{' '}
        A browser cannot approve a recovery of this network, so the members would lack your vote
        {member.publicEncryptionKey && ' and your share'} then.
      </p>
    </Notice>
  )
}
