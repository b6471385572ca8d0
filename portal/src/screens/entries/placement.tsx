// The inputs for the collection and the tags of a new entry.
import { useState } from 'react'
import { Field } from '../../ui/ui'
import { DEFAULT_COLLECTION, type Draft } from './ledger'

export function usePlacement() {
  const [collection, setCollection] = useState('')
  const [tags, setTags] = useState('')
  const draftOf = (contents: string): Draft => ({
    collectionId: collection.trim() || DEFAULT_COLLECTION,
    contents,
    tags: [...new Set(tags.split(',').map(tag => tag.trim()))].filter(Boolean).sort(),
  })
  const inputs = (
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
  )
  return { draftOf, inputs }
}
