import { memberName, useMembers } from '../../network/members'
import { Name, Notice } from '../../ui/ui'

const folded = (name: string) => name.normalize('NFKC').trim().toLowerCase()

// Namesakes warns of new names that a member has, or one of the invited.
export function Namesakes({ network, names, invited = [] }: { network: string; names: string[]; invited?: string[] }) {
  const present = useMembers(network).members.map(m => memberName(m, m.memberId))
  const taken = names.filter((name, i) =>
    [...present, ...invited, ...names.slice(0, i)].some(other => folded(other) === folded(name)),
  )
  if (!taken.length) return null
  return (
    <Notice tone="attention">
      <p>
        <b>
          Name in use: <Name>{taken.join(', ')}</Name>.
        </b>{' '}
        Voters could not tell the two apart, and each member has a vote. For a member who needs a new key, choose{' '}
        <i>Replace key</i> instead.
      </p>
    </Notice>
  )
}
