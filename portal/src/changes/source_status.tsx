// What is known about the source of a proposed application. The page and the vote's dialog say the same.
import type { Note } from '../trust/tasks'
import { Mark, Notice, plain, shorten } from '../ui/ui'
import { lineOf } from '../titles'
import type { Notes } from './notes'
import { versionWords, type Rollback } from './rollback'

export function Author({ note, doubt }: { note: Note; doubt?: string }) {
  const signed = `signed by the ${note.ci ? 'CI key' : 'key'} of member ${shorten(note.member_id)}`
  return (
    <>
      {note.ci && 'The CI of '}
      <b>{lineOf(note.name) || shorten(note.member_id)}</b>{' '}
      <Mark kind={doubt ? 'reported' : 'verified'} text={doubt ? `${signed}, whom no node has confirmed` : signed} />
    </>
  )
}

function checkoutOf({ checkout = {} }: Note): string {
  if (!checkout.commit) return 'files without a git commit'
  const repository = checkout.repository ? ` of ${lineOf(checkout.repository, 200)}` : ''
  const directory = checkout.directory ? `, directory ${lineOf(checkout.directory)}` : ''
  const changes = checkout.modified ? ', with uncommitted changes' : ''
  return `commit ${lineOf(checkout.commit, 12)}${repository}${directory}${changes}`
}

const Statements = ({ notes }: { notes?: Notes }) => (
  <>
    {notes?.statements.map((s, i) => (
      <p key={i} className="statement">
        <Author note={s} doubt={notes.doubt} /> says that <b>it {s.result}</b>.
        {s.result === 'matches' &&
          (s.proposer || s.operator) &&
          ` This is the ${s.proposer ? 'proposer' : 'operator'}’s own statement, which does not count.`}{' '}
        <span className="muted">Checkout: “{checkoutOf(s)}”</span>
      </p>
    ))}
    {notes?.doubt && (
      <p>
        This browser could not ask a node, so no statement counts as a verification, and one that says “differs” could
        be missing. Reported cause: “{plain(notes.doubt)}”
      </p>
    )}
  </>
)

export const Differs = ({ notes }: { notes: Notes }) => (
  <Notice tone="failed">
    <b>Source differs</b>
    <p>A member’s checkout does not build to this application. Do not trust its source until you know why.</p>
    <Statements notes={notes} />
  </Notice>
)

interface Props {
  notes?: Notes
  own: boolean // this member has entered its verification code
  accepting?: boolean
  rollback?: Rollback
}

// Each honest proposal begins unverified, so that is a warning only when the member is about to accept it.
export function SourceStatus({ notes, own, accepting, rollback }: Props) {
  if (!notes) return <p className="muted">Reading the members’ statements on the source…</p>
  if (notes.source === 'differs') return <Differs notes={notes} />
  if (rollback && !own && notes.source !== 'verified')
    return (
      <Notice tone="info">
        <b>
          This is {versionWords(rollback)} again <Mark kind="reported" text="the number of the version" />
        </b>
        <p>
          This browser has verified that the service deployed exactly this bundle before, in transaction{' '}
          {plain(rollback.tx)}.
        </p>
        <Statements notes={notes} />
      </Notice>
    )
  if (own || notes.source === 'verified')
    return (
      <Notice tone="healthy">
        <b>Source verified</b>
        <p>
          {own ? 'Your checkout' : 'The checkout of a member other than the proposer'} builds to this application, and
          has the source files that the proposal shows. That does not say that the change is good.
        </p>
        <Statements notes={notes} />
      </Notice>
    )
  return (
    <Notice tone={accepting ? 'attention' : 'info'}>
      <b>Source not verified</b>
      <p>
        The bundle is what runs, and only a rebuild shows which source it is from. Ask a member other than the proposer
        to verify it, or do so yourself. The signed result appears here.
      </p>
      <Statements notes={notes} />
    </Notice>
  )
}
