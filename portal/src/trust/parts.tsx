// What several pages show of trust files.
import type { Signatory } from '../crypto/db'
import { Facts, Hash, count, plain } from '../ui/ui'
import { sentence } from '../verify/steps'
import type { Followed, Unsigned } from './tasks'

const nameOf = (m: Signatory) => plain(m.comment?.replace(/, member \S+$/, '') || m.key.slice(0, 8))

export const namesOf = (members: Signatory[]) =>
  members
    .map(nameOf)
    .sort((a, b) => a.localeCompare(b))
    .join(', ')

// MemberKeys is for a review. Anybody can choose a name, so it shows the keys.
export const MemberKeys = ({ members }: { members: Signatory[] }) => (
  <Facts
    rows={members.map(m => [
      nameOf(m),
      <>
        <Hash value={m.key} label="the fingerprint of the key" />
        <div className="small muted hash">{plain(m.comment ?? '')}</div>
      </>,
    ])}
  />
)

export const MissingSignatures = ({ signed, needed, missing }: Unsigned) => (
  <p className="prose">
    <b>
      The recovery has {signed} of the {count(needed, 'signature')} that it needs.
    </b>{' '}
    Until then, trust files refuse the service. Not signed yet: <b>{namesOf(missing)}</b>.
  </p>
)

// WhyNotFollowed says why the trust file does not lead to the service's key.
export function WhyNotFollowed({ result: { refusal, unsigned } }: { result: Pick<Followed, 'refusal' | 'unsigned'> }) {
  if (unsigned) return <MissingSignatures {...unsigned} />
  if (!refusal) return null
  if (refusal.reason === 'not_open')
    return <p className="prose">The service is not open yet. Members have to approve the recovery.</p>
  return (
    <p className="prose comparison">
      <b>{refusal.reason === 'floor' ? 'The service has lost transactions.' : 'The trust file refuses the service.'}</b>{' '}
      {sentence(plain(refusal.message))}
    </p>
  )
}
