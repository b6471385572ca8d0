import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { foundingMargins } from '../../api/margins'
import { MarginsView } from '../../network/margins'
import { Notice, Panel, plain } from '../../ui/ui'

interface Props {
  founders: { name: string; encryptionKey?: string }[]
  ownConstitution: boolean
}

// FoundingMargins shows how many lost keys a new network survives, once its founders are active.
export function FoundingMargins({ founders, ownConstitution }: Props) {
  const holders = founders.filter(m => m.encryptionKey).length
  const q = useQuery({
    queryKey: ['founding margins', founders.length, holders],
    queryFn: () => foundingMargins(founders.length, holders),
    enabled: founders.length > 0,
    placeholderData: keepPreviousData,
  })
  if (!founders.length) return null
  const twin = founders.find((m, i) => founders.slice(0, i).some(x => x.name.toLowerCase() === m.name.toLowerCase()))
  return (
    <Panel title="If keys are lost">
      {/* A sole founder has done nothing wrong: the other members are invited next. */}
      {founders.length === 1 && q.data ? (
        <Notice tone="info">
          {[...q.data.lines, ...q.data.warnings].map(text => (
            <p key={text}>{plain(text)}</p>
          ))}
        </Notice>
      ) : (
        <MarginsView q={q} />
      )}
      {ownConstitution && <p className="muted">These numbers assume that your constitution lets a majority decide.</p>}
      {twin && <Notice tone="attention">Two members are named {twin.name}. Voters could not tell them apart.</Notice>}
    </Panel>
  )
}
