// Parts of forms that the first page does not need.
import { useId, useState, type ReactNode } from 'react'
import { Button, Dialog } from './controls'
import { ProblemView } from './states'

// Select is a choice between more values than Choices has room for.
export function Select({
  label,
  value,
  onChange,
  options,
}: {
  label: string
  value: string
  onChange: (v: string) => void
  options: { value: string; name: string }[]
}) {
  const id = useId()
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <select id={id} value={value} onChange={e => onChange(e.target.value)}>
        {options.map(o => (
          <option key={o.value} value={o.value}>
            {o.name}
          </option>
        ))}
      </select>
    </div>
  )
}

// Below a long form, a failure would be out of sight.
const intoView = (failure: HTMLElement | null) => failure?.scrollIntoView({ block: 'center' })

// FormDialog sends one change. It closes if that succeeds, and else shows the error.
export function FormDialog({
  title,
  action,
  danger,
  incomplete,
  send,
  onClose,
  children,
}: {
  title: string
  action: string
  danger?: boolean
  incomplete?: boolean
  send: () => Promise<unknown>
  onClose: () => void
  children: ReactNode
}) {
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<unknown>()
  return (
    <Dialog title={title} open onClose={onClose}>
      <form
        className="stack"
        onSubmit={e => {
          e.preventDefault()
          setBusy(true)
          setError(undefined)
          void send()
            .then(onClose, setError)
            .finally(() => setBusy(false))
        }}
      >
        {children}
        {error !== undefined && (
          <div ref={intoView}>
            <ProblemView error={error} />
          </div>
        )}
        <div className="row end">
          <Button onPress={onClose}>Cancel</Button>
          <Button kind="primary" type="submit" danger={danger} disabled={busy || incomplete}>
            {action}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}
