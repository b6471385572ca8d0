// The sessions of the user, or of everybody for an owner.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import * as people from '../../api/people'
import { queries } from '../../api/live'
import { Button, Loading, Panel, ProblemView, Table, plain } from '../../ui/ui'

// browserOf names a browser and its system.
export function browserOf(agent: string): string {
  const browser = /Edg\//.test(agent)
    ? 'Edge'
    : /Firefox\//.test(agent)
      ? 'Firefox'
      : /Chrome\//.test(agent)
        ? 'Chrome'
        : /Safari\//.test(agent)
          ? 'Safari'
          : ''
  const system = /Android|iPhone|iPad|Windows|Mac OS X|Linux/.exec(agent)?.[0].replace('Mac OS X', 'macOS') ?? ''
  return [browser, system].filter(Boolean).join(' on ') || plain(agent.slice(0, 40)) || 'Unknown'
}

export function Sessions() {
  const q = useQuery({ queryKey: ['sessions'], queryFn: people.sessions })
  const [error, setError] = useState<unknown>()
  return (
    <Panel flush title="Sessions">
      {q.isLoading && <Loading what="the sessions" />}
      {q.error && <ProblemView error={q.error} retry={() => void q.refetch()} />}
      {error !== undefined && <ProblemView error={error} />}
      {q.data && (
        <Table
          label="Sessions"
          rows={q.data}
          id={s => s.id}
          columns={[
            { kind: 'name', name: 'User', value: s => plain(s.name || people.nameOf(s.principal)) },
            { kind: 'text', name: 'Browser', value: s => browserOf(s.browser ?? '') },
            { kind: 'text', name: 'Signed in with', value: s => plain(s.via ?? ''), extra: true },
            { kind: 'time', name: 'Since', value: s => s.createdAt, bare: true },
            { kind: 'time', name: 'Ends', value: s => s.expiresAt, bare: true, extra: true },
            {
              kind: 'actions',
              name: 'Actions',
              width: 130,
              cell: s =>
                s.current ? (
                  <span className="tag">this browser</span>
                ) : (
                  <Button
                    kind="quiet"
                    onPress={() => {
                      setError(undefined)
                      void people
                        .endSession(s.id)
                        .catch(setError)
                        .then(() => queries.invalidateQueries({ queryKey: ['sessions'] }))
                    }}
                  >
                    End session
                  </Button>
                ),
            },
          ]}
        />
      )}
    </Panel>
  )
}
