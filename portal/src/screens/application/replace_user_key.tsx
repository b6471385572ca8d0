// Gives a user a new key. The user keeps its ID and its data, and the old key ends in the same proposal.
import { useState } from 'react'
import type * as api from '../../api/portal'
import * as commands from '../../commands'
import { own } from '../../descriptions'
import { propose, type Action } from '../../intents'
import { readService } from '../../network/replacement'
import { checkNodesKeepIds, readUsers } from '../../network/user_keys'
import { Fields } from '../../propose/fields'
import { fill } from '../../propose/forms'
import type { Values } from '../../propose/values'
import { SignDialog } from '../../signing/dialog'
import { toSign } from '../../signing/message'
import { Button, Cli, Dialog, ProblemView } from '../../ui/ui'
import { newKeyOf } from '../../user_keys'

// The application trusts a user's data, so it comes from a node, and not from the managed service.
async function actionsFor(network: string, id: string, certificate: string): Promise<Action[]> {
  const { read } = await readService(network, true)
  await checkNodesKeepIds(read)
  return newKeyOf(await readUsers(read), id, certificate)
}

interface Props {
  n: api.Network
  id: string
  name: string
  onClose: () => void
  onDone: (proposalId: string) => void
}

export function ReplaceUserKey({ n, id, name, onClose, onDone }: Props) {
  const [typed, setTyped] = useState<Values>({})
  const [sent, setSent] = useState(false)
  const [actions, setActions] = useState<Action[]>()
  const [error, setError] = useState<unknown>()
  const filled = fill('set_user', typed)
  const title = `Replace the key of ${name}`
  const prepare = () => {
    const certificate = own(filled.actions[0]?.args, 'cert')
    setSent(true)
    setError(undefined)
    if (typeof certificate === 'string') void actionsFor(n.name, id, certificate).then(setActions, setError)
  }
  if (actions)
    return (
      <SignDialog
        network={n.name}
        title={title}
        open
        onClose={onClose}
        make={() => toSign('proposal', propose(n.status.appUri, actions))}
        onDone={r => onDone((r.body as api.Proposal).proposalId)}
        names={{ [id]: name }}
      >
        <p className="prose">Whoever has the new key gets all that the application has stored for {name}.</p>
      </SignDialog>
    )
  return (
    <Dialog title={title} open onClose={onClose}>
      <p className="prose">The user keeps its ID and its data. The old key loses its access once members have voted.</p>
      <Fields
        name="set_user"
        filled={{ ...filled, fields: filled.fields.filter(f => f.name === 'cert') }}
        sent={sent}
        onChange={changed => setTyped(t => ({ ...t, ...changed }))}
      />
      <details className="how">
        <summary>Create a key and a certificate</summary>
        <Cli line={commands.makeUser()} />
      </details>
      {error !== undefined && <ProblemView error={error} />}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button kind="primary" onPress={prepare}>
          Propose
        </Button>
      </div>
    </Dialog>
  )
}
