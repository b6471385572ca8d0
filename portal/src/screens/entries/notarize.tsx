// The dialog that finds a file's entries, and notarizes it. Only the file's digest leaves the browser.
import { useMutation } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { queries } from '../../api/live'
import type { Pin } from '../../crypto/db'
import { useDerived } from '../../ui/derived'
import { Button, Dialog, Drop, Facts, Identifier, Notice, Segments, bytes, download, plain } from '../../ui/ui'
import { FileChanged } from '../../verify/chosen_file'
import { Hashing, digestOf, newSalt, onlyFile, readSalt, saltText } from '../../verify/file_digest'
import { EarlierEntries, FileEntry } from './file_entries'
import type { Draft, Ledger } from './ledger'
import { usePlacement } from './placement'

interface Props {
  ledger: Ledger
  pin?: Pin
  isPrivate: boolean
  refusal?: string // why this key may not append
  open: boolean
  onOpen: (open: boolean) => void
}

const SALTS = [
  { value: 'none', name: 'No salt' },
  { value: 'new', name: 'New salt' },
  { value: 'saved', name: 'Saved salt' },
]

export function Notarize({ open, onOpen, ...props }: Props) {
  const [files, setFiles] = useState<File[]>([])
  useDropOnPage(dropped => {
    setFiles(dropped)
    onOpen(true)
  })
  const close = () => {
    setFiles([])
    onOpen(false)
  }
  return (
    <Dialog title="Notarize or find a file" open={open} onClose={close}>
      <Form {...props} files={files} onFiles={setFiles} onClose={close} />
    </Dialog>
  )
}

// useDropOnPage takes files that are dropped anywhere, unless a dialog is open: that may be waiting for a key's file.
function useDropOnPage(onFiles: (files: File[]) => void) {
  useEffect(() => {
    const listener = (e: DragEvent) => {
      if (!e.dataTransfer?.types.includes('Files')) return
      e.preventDefault() // else the browser leaves the page, and shows the file
      if (e.type === 'drop' && !document.querySelector('[role="dialog"]')) onFiles([...e.dataTransfer.files])
    }
    const stop = new AbortController()
    addEventListener('dragover', listener, { signal: stop.signal })
    addEventListener('drop', listener, { signal: stop.signal })
    return () => stop.abort()
  })
}

interface FormProps extends Omit<Props, 'open' | 'onOpen'> {
  files: File[]
  onFiles: (files: File[]) => void
  onClose: () => void
}

function Form({ ledger, pin, isPrivate, refusal, files, onFiles, onClose }: FormProps) {
  const [salting, setSalting] = useState('none')
  const [saltFiles, setSaltFiles] = useState<File[]>([])
  const fresh = useMemo(newSalt, [files]) // one for each file, so that each can be erased on its own
  const [downloaded, setDownloaded] = useState<typeof fresh>()
  const [percent, setPercent] = useState(0)
  const placement = usePlacement()
  const hashed = useDerived(
    async signal => {
      const file = onlyFile(files)
      const saltFile = salting === 'saved' ? onlyFile(saltFiles) : undefined
      if (!file || (salting === 'saved' && !saltFile)) return null
      const salt = salting === 'new' ? fresh : saltFile && (await readSalt(saltFile))
      return { file, digest: await digestOf(file, salt, signal, setPercent) }
    },
    [files, salting, saltFiles, fresh],
  )
  const { file, digest } = hashed.value ?? {}
  const sent = useMutation({
    gcTime: 0,
    networkMode: 'always', // never sent later by itself
    mutationFn: (draft: Draft) => ledger.append(draft),
    onSuccess: () => void queries.invalidateQueries({ queryKey: ['entries'] }),
  })
  const isOfThisFile = !!digest && sent.variables?.contents === digest.contents
  const written = isOfThisFile ? sent.data : undefined
  const saveSalt = () => {
    download(`${file!.name}.salt`, saltText(fresh))
    setDownloaded(fresh)
  }
  const saltUnsaved = !!digest && salting === 'new' && downloaded !== fresh
  const failure = (hashed.error ?? (isOfThisFile ? sent.error : undefined)) as Error | undefined
  return (
    <>
      <p className="prose">
        The ledger gets only a digest of the file. With a salt, the entry says nothing to those who lack the salt, and
        deleting the salt cuts its link to the file.
      </p>
      <div className="row">
        <Segments label="Salt" value={salting} onChange={setSalting} options={SALTS} />
      </div>
      {salting === 'saved' && (
        <Drop label="Salt file" onFiles={setSaltFiles}>
          {saltFiles[0] && <span className="muted">Chosen: {plain(saltFiles[0].name)}</span>}
        </Drop>
      )}
      {/* A new input, because browsers do not report that the same name was chosen again. */}
      <Drop key={`${hashed.error instanceof FileChanged}`} label="File of any kind and size" onFiles={onFiles} />
      {files.length > 0 && hashed.value === undefined && !hashed.error && <Hashing percent={percent} />}
      {file && digest && (
        <Facts
          rows={[
            ['File', `${plain(file.name)}, ${bytes(file.size)}`],
            [
              salting === 'none' ? 'SHA-256' : 'HMAC-SHA-256',
              <Identifier value={digest.hex} label="the digest" whole />,
            ],
          ]}
        />
      )}
      {digest && salting === 'new' && (
        <Notice tone={saltUnsaved ? 'attention' : 'info'} actions={<Button onPress={saveSalt}>Download salt</Button>}>
          Keep the salt’s file. Without it, nobody can find or verify this entry.
        </Notice>
      )}
      {digest && !written && salting !== 'new' && <EarlierEntries ledger={ledger} pin={pin} digest={digest} />}
      {written && <FileEntry ledger={ledger} pin={pin} entry={written} />}
      {digest && !written && !refusal && (
        <details>
          <summary>Collection and tags of a new entry</summary>
          {placement.inputs}
        </details>
      )}
      {digest && !written && !isPrivate && salting === 'none' && (
        <Notice tone="attention">
          This ledger is public. Whoever has or guesses the file can see that it is here.
        </Notice>
      )}
      {failure && (
        <Notice tone="failed">
          <b>{failure.message}</b>
        </Notice>
      )}
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
        {!written && (
          <Button
            kind="primary"
            disabled={!digest || sent.isPending}
            why={refusal ?? (saltUnsaved ? 'Download the salt first.' : undefined)}
            onPress={() => sent.mutate(placement.draftOf(digest!.contents))}
          >
            {sent.isPending ? 'Notarizing…' : 'Notarize file'}
          </Button>
        )}
      </div>
    </>
  )
}
