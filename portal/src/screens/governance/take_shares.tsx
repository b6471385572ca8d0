import { useState } from 'react'
import * as api from '../../api/portal'
import * as commands from '../../commands'
import { canDecrypt, type Held } from '../../crypto/keys'
import { giveShare, handoverOf, takeShare, type Listed } from '../../handover'
import { propose, type Action } from '../../intents'
import { VoterButton } from '../../network/voter'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { fromNode } from '../../signing/subject'
import { Cli, Notice, ProblemView, plain } from '../../ui/ui'
import { outcomeOf } from './proposed'

interface Props {
  n: api.Network
  members: Listed[]
  held: Held[]
  onDone: (text: string) => void
}

// TakeShares offers the next proposal with which members take the recovery shares from the operator.
export function TakeShares({ n, members, held, onDone }: Props) {
  const [step, setStep] = useState<{ title: string; actions: Action[] }>()
  const [error, setError] = useState<unknown>()
  const { operators, keyless, ready } = handoverOf(members)
  const own = held.filter(k => keyless.some(m => m.memberId === k.memberId))
  const usable = own.filter(k => k.encryptionKey && canDecrypt(k))

  // The managed service gains from a wrong proposal, so the members in it come from a node.
  const begin = async (title: string, actionsOf: (listed: Listed[]) => Action[]) => {
    setError(undefined)
    try {
      const listed = JSON.parse(await fromNode(n.name, `/gov/service/members?api-version=${api.GOV}`)).value
      setStep({ title, actions: actionsOf(listed) })
    } catch (e) {
      setError(e)
    }
  }
  const offer = (title: string, actionsOf: (listed: Listed[]) => Action[]) => (
    <VoterButton key={title} onPress={() => void begin(title, actionsOf)}>
      {title}
    </VoterButton>
  )
  return (
    <>
      {operators.length > 0 && (
        <Notice tone="attention">
          <p>
            <b>The operator holds a recovery share of the private data.</b> Members can take it away once most of them
            hold a share.
          </p>
          <div className="row">
            {usable.map(k => offer(`Propose a share for ${plain(k.label)}`, listed => giveShare(listed, k)))}
            {ready && offer('Propose to take the operator’s share', takeShare)}
          </div>
          {usable.length < own.length && (
            <>
              <p>Your key in this browser has no encryption key. This command makes one, and proposes your share:</p>
              <Cli line={commands.takeShares(n.status.appUri)} />
            </>
          )}
        </Notice>
      )}
      {error !== undefined && <ProblemView error={error} />}
      {step && (
        <SignDialog
          network={n.name}
          title={step.title}
          open
          onClose={() => setStep(undefined)}
          make={() => toSign('proposal', propose(n.status.appUri, step.actions))}
          onDone={r => {
            setStep(undefined)
            onDone(outcomeOf(r))
          }}
        >
          <p className="prose">
            The operator’s earlier share still opens the data that is written until it is taken away.
          </p>
        </SignDialog>
      )}
    </>
  )
}
