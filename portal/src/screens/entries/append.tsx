// The form for a new entry. It keeps its text while it is closed.
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { utf8 } from '../../crypto/bytes'
import { Button, Dialog, Field, Notice, count } from '../../ui/ui'
import type { LedgerEntry } from '../../verify/verifier'
import { CONTENTS_MAX, DEFAULT_COLLECTION, type Draft, type Ledger } from './ledger'

interface Props {
  ledger: Ledger
  isPrivate: boolean
  open: boolean
  onClose: () => void
  onDone: (entry: LedgerEntry) => void
}

export function Append({ ledger, isPrivate, open, onClose, onDone }: Props) {
  const [contents, setContents] = useState('')
  const [collection, setCollection] = useState('')
  const [tags, setTags] = useState('')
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
    const each = [...new Set(tags.split(',').map(tag => tag.trim()))].filter(Boolean).sort()
    sent.mutate({ collectionId: collection.trim() || DEFAULT_COLLECTION, contents, tags: each }, { onSuccess: onDone })
  }
  return (
    <Dialog title="Append an entry" open={open} onClose={onClose}>
      <form
        className="stack"
        onSubmit={send}
        onKeyDownCapture={e => e.key === 'Enter' && (e.ctrlKey || e.metaKey) && send(e)}
      >
        {!isPrivate && (
          <Notice tone="attention">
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
        <div className="pair">
          <Field
            label="Collection"
            value={collection}
            onChange={setCollection}
            placeholder={DEFAULT_COLLECTION}
            hint="Optional. A new name creates a collection"
          />
          <Field label="Tags" value={tags} onChange={setTags} hint="Optional, separated by commas" />
        </div>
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
