// A draft as voters will see it.
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import type * as api from '../api/portal'
import type { Action } from '../intents'
import { ActionList, Outcome, draftQuery } from '../changes/changes'
import { ActionsTitle } from '../network/described'
import { Margins } from '../network/margins'
import { EmptyState, Notice, Panel } from '../ui/ui'

const WRAPPING = /^.*?refuses the proposal: (\w+ throws )?(Error: )?/ // of the constitution's own words
const PAUSE = 500 // milliseconds without typing before the preview follows

export function Preview({
  n,
  actions,
  complete,
  names,
}: {
  n: api.Network
  actions: Action[]
  complete: boolean
  names: Record<string, string>
}) {
  const latest = JSON.stringify(actions)
  const [text, setText] = useState(latest)
  useEffect(() => {
    const timer = setTimeout(() => setText(latest), PAUSE)
    return () => clearTimeout(timer)
  }, [latest])
  const shown = JSON.parse(text) as Action[]
  const asked = complete && shown.length > 0 && !n.refused?.govern
  const q = useQuery({ ...draftQuery(n.name, text), enabled: asked && text === latest })
  return (
    <>
      <Panel title="What voters will see">
        {shown.length > 0 ? (
          <>
            {shown.length > 1 && (
              <h3 className="prose">
                <ActionsTitle network={n.name} actions={shown} names={names} />
              </h3>
            )}
            <ActionList network={n.name} text={`{"actions":${text}}`} names={names} open />
            {!complete && <p className="muted">Actions whose forms are not complete are missing here.</p>}
          </>
        ) : (
          <EmptyState slim>Complete a form to see what would change.</EmptyState>
        )}
      </Panel>
      {asked && !(q.data && 'refused' in q.data) && <Margins network={n.name} actions={shown} />}
      {asked &&
        (q.data && 'refused' in q.data ? (
          <Notice tone="failed">
            <b>This proposal would probably fail</b>
            <p>{q.data.refused.replace(WRAPPING, '')}</p>
          </Notice>
        ) : (
          <Outcome actions={shown} preview={q.data} error={q.error} />
        ))}
    </>
  )
}
