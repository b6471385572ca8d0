// A network that one founder has created needs one recovery share, also after others have joined.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation } from 'wouter'
import * as api from '../../api/portal'
import { propose } from '../../intents'
import { Button, Notice } from '../../ui/ui'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'

// LowThreshold warns of that, once a majority of the holders would still allow for a lost key.
export function LowThreshold({ n, holders }: { n: api.Network; holders: number }) {
  const [signing, setSigning] = useState(0) // the threshold, kept: the server reports the holders
  const [, go] = useLocation()
  const info = useQuery({
    queryKey: ['network', n.name.toLowerCase(), 'info'],
    queryFn: () => api.node<{ configuration?: { recoveryThreshold: number } }>(n.name, 'gov/service/info'),
  })
  if (holders < 3 || info.data?.body.configuration?.recoveryThreshold !== 1) return null
  const majority = Math.floor(holders / 2) + 1
  const title = `Propose to require ${signing || majority} shares`
  const action = { name: 'set_recovery_threshold', args: { recovery_threshold: signing } }
  return (
    <>
      <Notice
        tone="attention"
        actions={
          <Button why={n.refused?.govern} onPress={() => setSigning(majority)}>
            {title}
          </Button>
        }
      >
        One recovery share is enough: each of the {holders} holders can decrypt the private data alone.
      </Notice>
      <SignDialog
        network={n.name}
        title={title}
        open={signing > 0}
        onClose={() => setSigning(0)}
        make={() => toSign('proposal', propose(n.status.appUri, [action]))}
        onDone={r => go(`/networks/${n.name}/proposals/${(r.body as api.Proposal).proposalId}`)}
      />
    </>
  )
}
