// The fields of an action's form.
import { useId, useRef, type ReactNode } from 'react'
import { flushSync } from 'react-dom'
import { Select } from '../ui/form'
import { Button, Check, Choices, Drop, Field as TextField, Icon, plain, shorten } from '../ui/ui'
import { forms, type Field, type Filled, type Form, isForm } from './forms'
import type { Present } from './present'
import type { Entry, Values } from './values'

interface Props {
  filled: Filled
  now?: Present
  sent: boolean // somebody has tried to send it: empty fields are errors now
  onChange: (changed: Values) => void
  focused?: string // the field that gets the focus
}

export function Fields({ name, ...props }: Props & { name: string }) {
  const form: Partial<Form> = isForm(name) ? forms[name] : {}
  return (
    <div className="fields">
      {form.start && form.needs && (
        <p className="muted">
          This form begins with what the managed service reports. You sign all of it, not only your changes.
        </p>
      )}
      {props.filled.fields.map(f => (
        <One key={f.kind + f.name} field={f} {...props} />
      ))}
    </div>
  )
}

function One({ field: f, filled, now, sent, onChange, focused }: Props & { field: Field }) {
  const value = filled.values[f.name]
  const text = String(value ?? '')
  const error = sent || text ? filled.errors[f.name] : undefined
  const set = (v: Values[string]) => onChange({ [f.name]: v })
  const fault = error && (
    <p className="error" role="alert">
      {plain(error)}
    </p>
  )
  switch (f.kind) {
    case 'text':
    case 'lines': {
      const rows = f.kind === 'lines' ? f.rows : undefined
      return (
        <TextField
          label={f.label}
          hint={f.hint}
          rows={rows}
          value={text}
          onChange={set}
          error={error}
          autoFocus={f.name === focused}
        />
      )
    }
    case 'check':
      return (
        <Check value={value === true} onChange={set}>
          {f.label}
          {f.hint && <span className="hint clause">{f.hint}</span>}
        </Check>
      )
    case 'choice':
      return <Choices label={f.label} value={text} onChange={set} options={f.options} />
    case 'select':
      return (
        <div className="tight">
          <Select label={f.label} value={text} onChange={set} options={f.options} />
          {f.hint && <p className="hint">{f.hint}</p>}
          {fault}
        </div>
      )
    case 'group':
      return <Group field={f} fault={fault} filled={filled} sent={sent} onChange={onChange} />
    case 'file':
      return (
        <Drop
          label={f.label}
          multiple={f.multiple}
          onFiles={async files => {
            set('')
            if (files.length) onChange(await f.read(files))
          }}
        >
          {f.hint && <p className="hint">{f.hint}</p>}
          {f.hidden && fault}
        </Drop>
      )
    case 'one': {
      const all = now?.[f.of]
      if (all?.length === 0) return <p className={sent ? 'error' : ''}>The network has no {f.label.toLowerCase()}s.</p>
      const options = (all ?? []).map(p => ({
        value: p.id,
        name: plain(p.name === p.id ? p.name : `${p.name} (${shorten(p.id)})`),
      }))
      return (
        <div className="tight">
          <Select
            label={f.label}
            value={text}
            onChange={v => onChange({ [f.name]: v, ...(f.resets && { [f.resets]: undefined }) })}
            options={[{ value: '', name: 'Choose…' }, ...options.sort((a, b) => a.name.localeCompare(b.name))]}
          />
          {fault}
        </div>
      )
    }
    case 'data':
      return (
        <fieldset className="tight">
          <legend>{f.label}</legend>
          <p className="hint">{f.hint}</p>
          <Entries entries={(value ?? []) as Entry[]} onChange={set} />
          {fault}
        </fieldset>
      )
  }
}

function Group({ field: f, fault, ...props }: Props & { field: Field & { kind: 'group' }; fault: ReactNode }) {
  const inner = useRef<HTMLDivElement>(null)
  const add = () => {
    flushSync(() => props.onChange(f.add!))
    inner.current?.lastElementChild?.querySelector<HTMLElement>('input, select, textarea')?.focus()
  }
  const remove = () => {
    inner.current?.parentElement?.parentElement?.closest('fieldset')?.focus() // the list: this button goes
    props.onChange(f.remove!)
  }
  return (
    <fieldset className={f.add ? 'tight' : 'tight nested'} tabIndex={-1}>
      <legend>{f.label}</legend>
      {f.hint && <p className="hint">{f.hint}</p>}
      <div className="fields" ref={inner}>
        {f.fields.map(field => (
          <One key={field.kind + field.name} field={field} {...props} />
        ))}
      </div>
      {fault}
      {(f.add || f.remove) && (
        <div className="row">
          <Button kind="quiet" onPress={f.add ? add : remove}>
            <Icon name={f.add ? 'add' : 'close'} /> {f.add ? 'Add to' : 'Remove'} {f.label}
          </Button>
        </div>
      )}
    </fieldset>
  )
}

const kinds: Record<Entry['kind'], string> = { text: 'Text', number: 'Number', yes: 'Yes or no', json: 'JSON' }

function Entries({ entries, onChange }: { entries: Entry[]; onChange: (entries: Entry[]) => void }) {
  const id = useId()
  return (
    <>
      {entries.map((e, i) => {
        const set = (changed: Partial<Entry>) => onChange(entries.map(x => (x === e ? { ...e, ...changed } : x)))
        const value = {
          'aria-label': `Value ${i + 1}`,
          value: e.value,
          onChange: (to: { target: { value: string } }) => set({ value: to.target.value }),
        }
        return (
          <div className="entry" key={i}>
            <input
              id={`${id}-${i}`}
              aria-label={`Name ${i + 1}`}
              placeholder="Name"
              value={e.name}
              onChange={to => set({ name: to.target.value })}
            />
            <select
              aria-label={`Kind ${i + 1}`}
              value={e.kind}
              onChange={to => {
                const kind = to.target.value as Entry['kind']
                set({ kind, value: kind === 'yes' ? String(e.value !== 'false') : e.value })
              }}
            >
              {Object.entries(kinds).map(([kind, name]) => (
                <option key={kind} value={kind}>
                  {name}
                </option>
              ))}
            </select>
            {e.kind === 'yes' ? (
              <select {...value}>
                <option value="true">Yes</option>
                <option value="false">No</option>
              </select>
            ) : (
              <input placeholder="Value" spellCheck={false} {...value} />
            )}
            <button
              type="button"
              className="icon-only"
              aria-label={`Remove line ${i + 1}`}
              onClick={() => onChange(entries.filter(x => x !== e))}
            >
              <Icon name="close" />
            </button>
          </div>
        )
      })}
      <div className="row">
        <Button
          kind="quiet"
          onPress={() => {
            onChange([...entries, { name: '', kind: 'text', value: '' }])
            requestAnimationFrame(() => document.getElementById(`${id}-${entries.length}`)?.focus())
          }}
        >
          <Icon name="add" /> Add a value
        </Button>
      </div>
    </>
  )
}
