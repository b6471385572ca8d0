import { useQuery } from '@tanstack/react-query'
import { Suspense, lazy, useState } from 'react'
import { nameOf } from '../../api/people'
import * as api from '../../api/portal'
import { applyAppearance } from '../../app/appearance'
import { signOut } from '../../app/sign_out'
import { Button, Check, Choices, DateTime, Facts, Notice, Panel, Title, dateTime, plain } from '../../ui/ui'

const Sessions = lazy(async () => ({ default: (await import('./sessions')).Sessions }))

export function Settings({ signedIn }: { signedIn?: boolean }) {
  const [theme, setTheme] = useState(localStorage.getItem('theme') ?? 'system')
  const [compact, setCompact] = useState(localStorage.getItem('density') === 'compact')
  const [utc, setUTC] = useState(localStorage.getItem('utc') === 'on')
  const [letters, setLetters] = useState(localStorage.getItem('letters') !== 'off')
  const [error, setError] = useState<Error>()
  const session = useQuery({
    queryKey: ['session'],
    queryFn: api.session,
    enabled: signedIn !== false,
    retry: false,
    staleTime: 60e3,
  }).data
  const keep = (key: string, value: string) => {
    localStorage.setItem(key, value)
    applyAppearance()
  }
  return (
    <>
      <Title lead="Of this browser. The settings of a network are on its own page.">Preferences</Title>
      <div className="cols">
        <Panel title="Appearance">
          <Choices
            label="Colours"
            value={theme}
            onChange={v => {
              setTheme(v)
              keep('theme', v)
            }}
            options={[
              { value: 'system', name: 'As the system' },
              { value: 'light', name: 'Light' },
              { value: 'dark', name: 'Dark' },
            ]}
          />
          <Check
            value={compact}
            onChange={v => {
              setCompact(v)
              keep('density', v ? 'compact' : 'normal')
            }}
          >
            Compact rows
          </Check>
          <Check
            value={utc}
            onChange={v => {
              setUTC(v)
              keep('utc', v ? 'on' : 'off')
            }}
          >
            Show times in UTC. Now it is {dateTime(Date.now())}
          </Check>
          <Check
            value={letters}
            onChange={v => {
              setLetters(v)
              keep('letters', v ? 'on' : 'off')
            }}
          >
            Use single letters as shortcuts (<kbd>?</kbd> lists them)
          </Check>
        </Panel>
        <div className="stack wide">
          {!session?.personal && (
            <Panel
              title="Session"
              actions={signedIn !== false && <Button onPress={() => void signOut().catch(setError)}>Sign out</Button>}
            >
              {error && <Notice tone="failed">You are still signed in. {error.message}</Notice>}
              {signedIn === false ? (
                <p className="muted">You are not signed in.</p>
              ) : (
                <Facts
                  rows={[
                    ['Signed in as', plain(session?.name || nameOf(session?.who ?? '') || '…')],
                    ...(session?.via ? ([['By', plain(session.via)]] as [string, string][]) : []),
                    ['Ends', <DateTime at={session?.until} none="…" />],
                  ]}
                />
              )}
            </Panel>
          )}
          <Panel title="About">
            <Facts
              rows={[
                ['Release', session?.version ?? <span className="muted">shown when you are signed in</span>],
                ['Licence', 'Apache License 2.0'],
              ]}
            />
            <details>
              <summary>Libraries on this page</summary>
              <p className="prose">
                React and React DOM (MIT), React Aria Components (Apache-2.0), uPlot (MIT), Lucide's icons (ISC),
                TanStack Query and Virtual (MIT), wouter (Unlicense), marked (MIT), and Go's WebAssembly support (BSD).
              </p>
            </details>
          </Panel>
        </div>
      </div>
      {signedIn !== false && !session?.personal && (
        <Suspense>
          <Sessions />
        </Suspense>
      )}
    </>
  )
}
