// The deleted networks that still have backups.
import { useQuery } from '@tanstack/react-query'
import { Problem } from '../../api/http'
import * as api from '../../api/portal'
import { addressOf } from '../../app/places'
import { networkOf } from '../../intents'
import { Panel, ProblemView, Table } from '../../ui/ui'

// goneAmong groups backups by their network. If another network has the name now, its page of backups lists them.
function goneAmong(backups: api.Backup[], present: string[]) {
  const nameOf = (b: api.Backup) => networkOf(b).name.toLowerCase()
  const names = new Set(backups.map(nameOf))
  for (const name of present) names.delete(name.toLowerCase())
  const groups = [...names].map(name => backups.filter(b => nameOf(b) === name))
  return groups.map(own => ({
    name: networkOf(own[0]!).name,
    backups: own.length,
    newest: Math.max(...own.map(b => Date.parse(b.at))),
    // Only a final backup expires.
    until: own.every(b => b.expiresAt) ? Math.max(...own.map(b => Date.parse(b.expiresAt!))) : undefined,
  }))
}

export function DeletedNetworks({ present }: { present: string[] }) {
  // Listing the stores is slow, so this follows only the names of the networks, and not each of their changes.
  const q = useQuery({
    queryKey: ['deleted networks', present],
    queryFn: () => api.orphanedBackups(),
    meta: { aside: true },
  })
  const gone = goneAmong(q.data ?? [], present)
  const hasNoStore = q.error instanceof Problem && q.error.status === 400 // as on Kubernetes
  if (!gone.length && (!q.error || hasNoStore)) return null
  return (
    <Panel flush title="Deleted networks">
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      <Table
        label="Deleted networks"
        rows={gone}
        id={n => n.name}
        href={n => addressOf(n.name, '')}
        columns={[
          { kind: 'name', name: 'Name', value: n => n.name },
          { kind: 'number', name: 'Backups', value: n => n.backups },
          { kind: 'time', name: 'Last backup', value: n => n.newest, bare: true },
          { kind: 'time', name: 'Last backup expires', value: n => n.until },
        ]}
      />
    </Panel>
  )
}
