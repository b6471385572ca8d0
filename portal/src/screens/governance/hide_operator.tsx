import { useState } from 'react'
import type * as api from '../../api/portal'
import { propose } from '../../intents'
import { hidingActions } from '../../operator'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { Notice } from '../../ui/ui'
import { outcomeOf } from './proposed'
import { VoterButton } from '../../network/voter'

interface Props {
  n: api.Network
  members: api.Member[]
  onDone: (text: string) => void
}

// HideOperator offers the proposal with which an older network keeps its operator out of the application.
export function HideOperator({ n, members, onDone }: Props) {
  const [signing, setSigning] = useState(false)
  const actions = hidingActions(members)
  return (
    <>
      {actions.length > 0 && (
        <Notice tone="attention">
          <p>
            <b>The operator can call the application as a member.</b> It does not need that to run the nodes.
          </p>
          <VoterButton onPress={() => setSigning(true)}>Propose to hide the operator</VoterButton>
        </Notice>
      )}
      {signing && (
        <SignDialog
          network={n.name}
          title="Propose to hide the operator from applications"
          open
          onClose={() => setSigning(false)}
          make={() => toSign('proposal', propose(n.status.appUri, actions))}
          onDone={r => {
            setSigning(false)
            onDone(outcomeOf(r))
          }}
        >
          <p className="prose">
            The proposal adds a mark to the operator’s member data. Check that it names none of your own members, who
            would lose their vote.
          </p>
        </SignDialog>
      )}
    </>
  )
}
