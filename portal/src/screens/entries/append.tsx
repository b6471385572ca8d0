// The form for a new entry. It keeps its text while it is closed.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { utf8 } from '../../crypto/bytes'
import { Button, Dialog, Field, Notice, count } from '../../ui/ui'
import type { LedgerEntry } from '../../verify/verifier'
import { CONTENTS_MAX, type Draft, type Ledger } from './ledger'
import { usePlacement } from './placement'

interface Props {
  ledger: Ledger
  isPrivate: boolean
  open: boolean
  onClose: () => void
  onDone: (entry: LedgerEntry) => void
}

export function Append({ ledger, isPrivate, open, onClose, onDone }: Props) {
  const [contents, setContents] = useState('')
  const placement = usePlacement()
  const sent = useMutation({
    gcTime: 0,
    networkMode: 'always', // never sent later by itself
    mutationFn: (draft: Draft) => ledger.append(draft),
    onSuccess: (entry: LedgerEntry) => setContents(typed => (typed === entry.contents ? '' : typed)),
  })
  const excess = utf8(contents).length - CONTENTS_MAX
  const blocked = !contents || excess > 0 || sent.isPending
  const send = (e: React.SyntheticEvent) => {
    e.preventDefault()
    if (blocked) return
    sent.mutate(placement.draftOf(contents), { onSuccess: onDone })
  }
  return (
    <Dialog title="Append an entry" open={open} onClose={onClose}>
      <form
        className="stack"
        onSubmit={send}
        onKeyDownCapture={e => e.key === 'Enter' && (e.ctrlKey || e.metaKey) && send(e)}
      >
        {!isPrivate && (
          <Notice tone="info">
            This ledger is public. Its operator, and whoever has its files, can read the entry.
          </Notice>
        )}
        <Field
          label="Contents"
          rows={7}
          autoFocus
          value={contents}
          onChange={setContents}
          hint="Text of up to 1 MiB. Nobody can change or delete it afterwards"
          error={
            excess > 0 ? `${count(excess, 'byte')} too long. Store the data elsewhere, and append its digest.` : ''
          }
        />
        {placement.inputs}
        {sent.error && (
          <Notice tone="failed">
            <b>{sent.error.message}</b>
          </Notice>
        )}
        <div className="row end">
          <Button onPress={onClose}>{sent.isPending ? 'Close' : 'Cancel'}</Button>
          <Button kind="primary" type="submit" disabled={blocked}>
            {sent.isPending ? 'Appending…' : 'Append entry'}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}
