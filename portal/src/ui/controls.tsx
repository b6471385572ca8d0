// What a person presses, types and chooses with.
import { useEffect, useId, useRef, useState, type ReactNode } from 'react'
import {
  Button as AriaButton,
  Dialog as AriaDialog,
  Heading,
  Input,
  Label,
  Modal,
  ModalOverlay,
  Text,
  TextArea,
  TextField,
  FieldError,
} from 'react-aria-components'
import type { Command } from '../commands'
import { Icon } from './icons'
import { OwnScreen } from './once'
import { Copy } from './values'

export function Button({
  children,
  onPress,
  kind,
  danger,
  disabled,
  why,
  type,
  form,
}: {
  children: ReactNode
  onPress?: () => void
  kind?: 'primary' | 'quiet' | 'link'
  danger?: boolean
  disabled?: boolean
  why?: string // says why it cannot be used: the button stays reachable
  type?: 'submit'
  form?: string // the ID of the form that it submits, if it is not inside
}) {
  const id = useId()
  const classes = [kind ?? '', danger ? 'danger' : ''].join(' ').trim()
  if (why) {
    return (
      <span className="row refused">
        <button type="button" title={why} aria-disabled="true" aria-describedby={id} className={classes}>
          {children}
        </button>
        <span id={id} className="small muted">
          {why}
        </span>
      </span>
    )
  }
  return (
    <AriaButton type={type} form={form} onPress={onPress} isDisabled={disabled} className={classes}>
      {children}
    </AriaButton>
  )
}

export function Field({
  label,
  value,
  onChange,
  hint,
  error,
  kind,
  rows,
  placeholder,
  autoFocus,
  required,
}: {
  label: string
  value: string
  onChange: (v: string) => void
  hint?: ReactNode
  error?: string
  kind?: 'password' | 'search' | 'number' | 'datetime-local'
  rows?: number
  placeholder?: string
  autoFocus?: boolean
  required?: boolean
}) {
  return (
    <TextField
      value={value}
      onChange={onChange}
      isInvalid={!!error}
      type={kind ?? 'text'}
      isRequired={required}
      validationBehavior="aria"
      autoFocus={autoFocus}
    >
      <Label>{label}</Label>
      {rows ? (
        <TextArea rows={rows} spellCheck={false} />
      ) : (
        <Input
          placeholder={placeholder}
          spellCheck={false}
          autoComplete={kind === 'password' ? 'new-password' : 'off'}
        />
      )}
      {hint && (
        <Text slot="description" className="hint">
          {hint}
        </Text>
      )}
      <FieldError>{error}</FieldError>
    </TextField>
  )
}

export function Choices<T extends string>({
  label,
  value,
  onChange,
  options,
}: {
  label: string
  value: T
  onChange: (v: T) => void
  options: { value: T; name: string; text?: ReactNode }[]
}) {
  const name = useId()
  return (
    <fieldset className="stack">
      <legend>{label}</legend>
      <div className={`choices ${options.length > 4 ? 'many' : options.length === 4 ? 'four' : ''}`}>
        {options.map(o => (
          <label key={o.value} className="choice">
            <input type="radio" name={name} checked={o.value === value} onChange={() => onChange(o.value)} />
            <span>
              <b>{o.name}</b>
              {o.text && (
                <span className="hint">
                  <br />
                  {o.text}
                </span>
              )}
            </span>
          </label>
        ))}
      </div>
    </fieldset>
  )
}

export function Check({
  children,
  value,
  onChange,
}: {
  children: ReactNode
  value: boolean
  onChange: (v: boolean) => void
}) {
  return (
    <label className="check">
      <input type="checkbox" checked={value} onChange={e => onChange(e.target.checked)} />
      <span>{children}</span>
    </label>
  )
}

// Segments is a choice between a few words, such as the range of a plot.
export function Segments<T extends string>({
  label,
  value,
  onChange,
  options,
}: {
  label: string
  value: T
  onChange: (v: T) => void
  options: { value: T; name: string }[]
}) {
  const name = useId()
  return (
    <div className="segments" role="radiogroup" aria-label={label}>
      {options.map(o => (
        <label key={o.value}>
          <input type="radio" name={name} checked={o.value === value} onChange={() => onChange(o.value)} />
          {o.name}
        </label>
      ))}
    </div>
  )
}

// Search filters a list. Its value belongs into the address.
export function Search({ label, value, onChange }: { label: string; value: string; onChange: (v: string) => void }) {
  const field = useRef<HTMLInputElement>(null)
  // The value can lag behind the typing, so the field follows it only without the focus: after "Clear filter".
  useEffect(() => {
    if (field.current && field.current !== document.activeElement) field.current.value = value
  }, [value])
  return (
    <span className="search">
      <Icon name="search" />
      <input
        ref={field}
        type="search"
        aria-label={label}
        placeholder={label}
        defaultValue={value}
        onChange={e => onChange(e.target.value)}
      />
    </span>
  )
}

// Copyable shows a text of several lines with a button that copies it.
export function Copyable({ text, label }: { text: string; label: string }) {
  return (
    <div className="cli">
      <pre aria-label={label}>{text}</pre>
      <Copy text={text} label={label.toLowerCase()} />
    </div>
  )
}

// Cli shows the command that does the same.
export const Cli = ({ line, label }: { line: Command; label?: string }) => (
  <Copyable text={line} label={label ?? 'The command'} />
)

export function Dialog({
  title,
  open,
  onClose,
  children,
  className,
}: {
  title: string
  open: boolean
  onClose: () => void
  children: ReactNode
  className?: string
}) {
  return (
    <ModalOverlay isOpen={open} onOpenChange={o => !o && onClose()} isDismissable>
      <Modal className={`react-aria-Modal ${className ?? ''}`}>
        <AriaDialog>
          <Heading slot="title" level={2}>
            {title}
          </Heading>
          {/* For pointers: the keyboard has Esc. */}
          <AriaButton className="icon-only" aria-label="Leave the dialog" excludeFromTabOrder onPress={onClose}>
            <Icon name="close" />
          </AriaButton>
          <OwnScreen>{children}</OwnScreen>
        </AriaDialog>
      </Modal>
    </ModalOverlay>
  )
}

export function download(name: string, content: BlobPart, type = 'application/octet-stream') {
  const a = document.createElement('a')
  a.href = URL.createObjectURL(new Blob([content], { type }))
  a.download = name
  a.click()
  setTimeout(() => URL.revokeObjectURL(a.href), 10000)
}

// Drop accepts files that are dropped or chosen. It shows the errors of onFiles, which therefore
// has to discard the content of an earlier file first.
export function Drop({
  label,
  onFiles,
  multiple,
  children,
}: {
  label: string
  onFiles: (files: File[]) => unknown
  multiple?: boolean
  children?: ReactNode
}) {
  const [over, set] = useState(false)
  const [problem, setProblem] = useState('')
  const id = useId()
  const take = async (files: File[] | Promise<File[]>) => {
    setProblem('')
    try {
      await onFiles(await files)
    } catch (e) {
      setProblem(e instanceof Error ? e.message : String(e))
    }
  }
  return (
    <div
      className={`drop ${over ? 'over' : ''}`}
      onDragOver={e => {
        e.preventDefault()
        set(true)
      }}
      onDragLeave={() => set(false)}
      onDrop={e => {
        e.preventDefault()
        set(false)
        void take(droppedFiles(e.dataTransfer))
      }}
    >
      <label htmlFor={id}>{label}</label>
      <input id={id} type="file" multiple={multiple} onChange={e => void take([...(e.target.files ?? [])])} />
      {problem && (
        <p className="error" role="alert">
          {problem}
        </p>
      )}
      {children}
    </div>
  )
}

async function droppedFiles(data: DataTransfer): Promise<File[]> {
  const entries = [...data.items].map(i => i.webkitGetAsEntry()).filter(e => e !== null)
  // Chromium refuses to read entries in a page that was opened from the disk, as verify.html is.
  if (!entries.some(e => e.isDirectory)) return [...data.files]
  const out: File[] = []
  const walk = async (e: FileSystemEntry): Promise<void> => {
    if (e.isFile) out.push(await new Promise<File>((ok, no) => (e as FileSystemFileEntry).file(ok, no)))
    else if (e.isDirectory) {
      const reader = (e as FileSystemDirectoryEntry).createReader()
      for (;;) {
        const some = await new Promise<FileSystemEntry[]>((ok, no) => reader.readEntries(ok, no))
        if (!some.length) break
        for (const s of some) await walk(s)
      }
    }
  }
  try {
    for (const e of entries) await walk(e)
  } catch (cause) {
    throw new Error('This browser cannot read the directory. Drop or choose the files in it.', { cause })
  }
  return out
}
