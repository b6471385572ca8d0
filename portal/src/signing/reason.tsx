// A member's own words in a message: the fields for a reason or a comment, and how others see them.
import { useEffect, useMemo, useState } from 'react'
import { faultsOf, limits, readReason, tooLong, withComment, type Reason } from '../reason'
import { Field, plain } from '../ui/ui'
import type { ToSign } from './message'

const PUBLIC = 'Signed with your key, and public in the ledger for ever. Write nothing private.'
const PAUSE = 200 // ms without typing until the message follows: it can have megabytes

const typedOf = ({ title = '', description = '', links = [] }: Reason = {}) => ({
  title,
  description,
  links: links.join('\n'),
  comment: '',
})
type Typed = ReturnType<typeof typedOf>

const urlOf = (link: string) => (URL.canParse(link) ? new URL(link) : undefined)

const reasonOf = (typed: Typed): Reason => ({
  title: typed.title.trim(),
  description: typed.description.trim(),
  links: (typed.links.match(/\S+/g) ?? []).map(link => urlOf(link)?.href ?? link),
})

// useReason adds what the member types to a proposal or a ballot. Until complete, the message lacks some of it.
export function useReason(bare: ToSign | undefined, start?: Reason) {
  const [typed, setTyped] = useState(typedOf(start))
  const [taken, setTaken] = useState(typed)
  useEffect(() => {
    const timer = setTimeout(() => setTaken(typed), PAUSE)
    return () => clearTimeout(timer)
  }, [typed])
  const { kind, text = '' } = bare ?? {}
  const whole = useMemo(() => {
    const reason = readReason(reasonOf(taken))
    const comment = taken.comment.trim()
    if (kind === 'proposal' && reason) return JSON.stringify({ ...JSON.parse(text), reason })
    if (kind === 'ballot' && comment) return JSON.stringify({ ballot: withComment(JSON.parse(text).ballot, comment) })
    return text
  }, [kind, text, taken])
  const faults = { ...faultsOf(reasonOf(taken)), comment: tooLong(taken.comment.trim(), limits.comment) }
  const faulty = Object.values(faults).some(Boolean)
  const field = (name: keyof Typed) => ({
    value: typed[name],
    error: faults[name],
    onChange: (value: string) => setTyped(t => ({ ...t, [name]: value })),
  })
  const fields =
    kind === 'proposal' ? (
      <details className="reason-fields">
        <summary>Add a reason{faulty && <span className="error">: correct it to sign</span>}</summary>
        <div className="stack">
          <p className="muted">{PUBLIC}</p>
          <Field label="Title" {...field('title')} />
          <Field label="Description" rows={4} hint="Why should members accept? Plain text." {...field('description')} />
          <Field label="Links" rows={2} hint="One on each line." {...field('links')} />
        </div>
      </details>
    ) : (
      kind === 'ballot' && (
        <div className="reason-fields">
          <Field label="Comment" rows={2} hint={`Optional. ${PUBLIC}`} {...field('comment')} />
        </div>
      )
    )
  return { what: bare && { ...bare, text: whole }, complete: typed === taken && !faulty, fields }
}

// Quoted sets a member's words apart from those of the page. Its height is limited, so it cannot push the
// actions out of sight.
export const Quoted = ({ title, description, links }: Reason) => (
  <blockquote className="quoted" tabIndex={0} translate="no">
    {title && <b dir="auto">{plain(title)}</b>}
    {description && <p dir="auto">{plain(description.replaceAll('\r\n', '\n'))}</p>}
    {links?.map((link, i) => {
      const url = urlOf(link)
      return url ? (
        <a key={i} href={url.href} target="_blank" rel="noopener noreferrer">
          {url.protocol}
          {'//'}
          <b>{url.host}</b>
          {url.href.slice(url.origin.length)}
        </a>
      ) : (
        <p key={i}>{link}</p>
      )
    })}
  </blockquote>
)
