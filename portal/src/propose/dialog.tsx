// A proposal of one action, from the page that the action is about.
import { useState, type ReactNode } from 'react'
import type * as api from '../api/portal'
import { titleOf } from '../titles'
import { Button, Dialog, Notice } from '../ui/ui'
import { Fields } from './fields'
import { fill, forms } from './forms'
import { MemberChangeDialog } from './member_change'
import type { Values } from './values'

export function ActionDialog({
  n,
  name,
  title,
  onClose,
  onDone,
  children,
}: {
  n: api.Network
  name: 'set_member' | 'set_user'
  title: string
  onClose: () => void
  onDone: (proposalId: string) => void
  children?: ReactNode
}) {
  const [typed, setTyped] = useState<Values>({})
  const [sent, setSent] = useState(false)
  const [signing, setSigning] = useState(false)
  const filled = fill(name, typed)
  if (signing) {
    return (
      <MemberChangeDialog
        n={n}
        title={`Propose: ${titleOf(filled.actions)}`}
        onClose={onClose}
        onDone={r => onDone((r.body as api.Proposal).proposalId)}
        actions={filled.actions}
      >
        <p className="prose">{forms[name].about}</p>
      </MemberChangeDialog>
    )
  }
  return (
    <Dialog title={title} open onClose={onClose}>
      <Fields
        name={name}
        filled={filled}
        sent={sent}
        focused="name"
        onChange={changed => setTyped(t => ({ ...t, ...changed }))}
      />
      {name === 'set_member' && typed.cert && !typed.key && (
        <Notice tone="attention">Without an encryption key, this member holds no recovery share.</Notice>
      )}
      {children}
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        <Button
          kind="primary"
          onPress={() => {
            setSent(true)
            setSigning(filled.actions.length > 0)
          }}
        >
          Propose
        </Button>
      </div>
    </Dialog>
  )
}
