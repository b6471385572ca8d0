// The form of an action that the constitution describes.
import { certificatesIn, readPublicKeys } from '../crypto/public_files'
import { fields as membersOf, isSameName, own, type Description } from '../descriptions'
import { lineOf } from '../titles'
import { bounded, boundsInWords } from './bounds'
import type { Field, Filled } from './forms'
import { shapeOf, type Shape } from './shape'
import { Reader, jsonIn, numberIn, type Values } from './values'

// Place is where a value stands in the form.
interface Place {
  key: string // of its field: a path, such as args/"columns"/0
  label: string
  name?: string // of the property
  required: boolean
  start?: unknown
  given?: boolean // start is part of an outer default, which replaces the inner ones
}

interface Part {
  fields: Field[]
  value: unknown // undefined: left out, or wrong
}

// fillDescribed is fill for such an action.
export function fillDescribed(name: string, description: Description, typed: Values): Filled {
  const form = new Builder({ ...typed })
  const shape = shapeOf({ ...description, description: undefined }) // the page shows that above the form
  const at = { key: 'args', label: 'Arguments', required: 'type' in description || 'properties' in description }
  const { fields, value } =
    shape.kind === 'object' ? form.properties(shape, { ...at, start: description.default }) : form.part(shape, at)
  const { errors } = form.reader
  const action = fields.length && value !== undefined ? { name, args: value } : { name }
  return { fields, values: form.values, errors, actions: Object.keys(errors).length ? [] : [action] }
}

const textOf = (v: unknown) => (typeof v === 'string' ? v : (JSON.stringify(v) ?? ''))

function headOf({ schema, kind }: Shape, at: Place) {
  const [example] = Array.isArray(schema.examples) ? schema.examples : []
  const hints = [
    lineOf(schema.description, 300).replace(/\.$/, ''),
    kind === 'json' ? 'JSON' : kind === 'lines' ? 'One on each line' : '',
    boundsInWords(schema).replace(/^./, c => c.toUpperCase()),
    typeof schema.pattern === 'string' && `Must match ${lineOf(schema.pattern)}`,
    ['string', 'number'].includes(typeof example) && `Such as ${lineOf(String(example))}`,
  ]
  const renamed = at.name !== undefined && !isSameName(at.label, at.name)
  const notes = [renamed && lineOf(at.name), !at.required && 'optional'].filter(Boolean).join(', ')
  return { name: at.key, label: notes ? `${at.label} (${notes})` : at.label, hint: hints.filter(Boolean).join('. ') }
}

function convert(shape: Shape, text: string): unknown {
  switch (shape.kind) {
    case 'string':
      return text.trim()
    case 'multiline':
      return text
    case 'certificate':
      return certificatesIn(text).join('')
    case 'number':
    case 'integer': {
      const n = numberIn(text)
      if (shape.kind === 'integer' && !Number.isInteger(n)) throw new Error('Use a whole number.')
      return n
    }
    case 'lines':
      return text.split('\n').flatMap((line, i) => {
        try {
          return line.trim() ? [bounded(shape.item.schema, convert(shape.item, line))] : []
        } catch (e) {
          throw new Error(`Line ${i + 1}: ${(e as Error).message}`)
        }
      })
    default:
      return jsonIn(text)
  }
}

// Builder makes the fields and reads their values in one walk, because the values decide which fields there are.
class Builder {
  reader: Reader
  constructor(public values: Values) {
    this.reader = new Reader(values)
  }

  part(shape: Shape, place: Place): Part {
    const at = place.given ? place : { ...place, start: shape.schema.default }
    const head = headOf(shape, at)
    switch (shape.kind) {
      case 'object': {
        this.values[at.key] ??= at.start !== undefined
        const check: Field[] = at.required ? [] : [{ kind: 'check', name: at.key, label: `Include ${at.label}` }]
        const inner = at.required || this.values[at.key] ? this.properties(shape, at) : undefined
        return {
          fields: [{ kind: 'group', ...head, fields: [...check, ...(inner?.fields ?? [])] }],
          value: inner?.value,
        }
      }
      case 'list':
      case 'map':
        return this.items(shape, at)
      case 'enum':
        return this.choice(shape, at, shape.options)
      case 'boolean':
        if (!at.required) return this.choice(shape, at, [true, false])
        this.values[at.key] ??= at.start === true
        return { fields: [{ kind: 'check', ...head }], value: this.reader.checked(at.key) }
      default:
        return this.text(shape, at)
    }
  }

  properties({ properties }: Shape & { kind: 'object' }, at: Place): Part {
    const parts = properties.map(({ name, required, shape }) => ({
      name,
      ...this.part(shape, {
        key: `${at.key}/${JSON.stringify(name)}`,
        label: lineOf(shape.schema.title) || lineOf(name),
        name,
        required,
        start: own(at.start, name),
        given: at.start !== undefined,
      }),
    }))
    // Unlike an assignment, fromEntries takes __proto__ as any other name.
    const value = Object.fromEntries(parts.filter(p => p.value !== undefined).map(p => [p.name, p.value]))
    return { fields: parts.flatMap(p => p.fields), value }
  }

  private choice(shape: Shape, at: Place, all: unknown[]): Part {
    const nameOf = (v: unknown) => (v === true ? 'Yes' : v === false ? 'No' : lineOf(textOf(v)))
    const options = [
      { value: '', name: at.required ? 'Choose…' : 'Not set' },
      ...all.map(v => ({ value: JSON.stringify(v), name: nameOf(v) })),
    ]
    const chosen = this.values[at.key] ?? JSON.stringify(at.start)
    this.values[at.key] = options.some(o => o.value === chosen) ? chosen : ''
    const value = this.reader[at.required ? 'required' : 'optional'](at.key, jsonIn)
    return { fields: [{ kind: 'select', ...headOf(shape, at), options }], value }
  }

  private text(shape: Shape, at: Place): Part {
    const { kind, schema } = shape
    const { key, start } = at
    const lines = kind === 'lines' && Array.isArray(start) ? start : [start]
    this.values[key] ??= kind === 'json' ? JSON.stringify(start) : lines.map(textOf).join('\n')
    const empty = kind === 'lines' && !schema.minItems ? [] : schema.minLength === 0 ? '' : undefined
    const need = at.required && empty === undefined ? 'required' : 'optional'
    const value = this.reader[need](key, text => bounded(schema, convert(shape, text)))
    const head = headOf(shape, at)
    const short = ['string', 'number', 'integer'].includes(kind)
    const fields: Field[] = [short ? { kind: 'text', ...head } : { kind: 'lines', rows: 5, ...head }]
    if (kind === 'certificate') {
      const read = async (files: File[]) => ({
        [key]: certificatesIn((await readPublicKeys(files)).certificates.join('')).join(''),
      })
      fields.unshift({ kind: 'file', name: key, label: `${at.label}, from a file`, hint: 'PEM or DER', read })
    }
    return { fields, value: value === undefined && at.required ? empty : value }
  }

  // The field of a list or map has one character for each item that it ever had: + or, once removed, -.
  private items(shape: Shape & { item: Shape }, at: Place): Part {
    const map = shape.kind === 'map'
    const starts = Object.entries(Array.isArray(at.start) ? at.start : membersOf(at.start))
    const first = at.required && (shape.schema.minItems || shape.schema.minProperties) ? 1 : 0
    const marks = String(this.values[at.key] ?? '+'.repeat(starts.length || first))
    this.values[at.key] = marks
    const ids = [...marks].flatMap((mark, id) => (mark === '+' ? [id] : []))
    const rows = ids.map((id, i) => {
      const key = `${at.key}/${id}`
      const label = lineOf(shape.item.schema.title) || 'Value'
      const place = { key, label, required: true, start: starts[id]?.[1], given: id < starts.length }
      const { fields, value } = this.part(shape.item, place)
      const inner = shape.item.kind === 'object' && fields[0]?.kind === 'group' ? fields[0].fields : fields
      const namePlace = { key: `${key} name`, label: 'Name', required: true, start: starts[id]?.[0] }
      const name = map ? this.text(shapeOf({ type: 'string' }), namePlace) : undefined
      const field: Field = {
        kind: 'group',
        name: `${key} item`,
        label: `${at.label} ${i + 1}`,
        fields: [...(name?.fields ?? []), ...inner],
        remove: { [at.key]: `${marks.slice(0, id)}-${marks.slice(id + 1)}` },
      }
      return { field, name: name?.value ?? key, value }
    })
    const value = this.reader.attempt(
      at.key,
      () => {
        if (new Set(rows.map(r => r.name)).size < rows.length) throw new Error('Two entries have the same name.')
        const all = map ? Object.fromEntries(rows.map(r => [r.name, r.value])) : rows.map(r => r.value)
        return rows.length || at.required ? bounded(shape.schema, all) : undefined
      },
      '',
    )
    const add = { [at.key]: `${marks}+` }
    return { fields: [{ kind: 'group', ...headOf(shape, at), fields: rows.map(r => r.field), add }], value }
  }
}
