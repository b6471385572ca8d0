// The steps of an operation, in words.
import type * as api from '../api/portal'
import { Glyph, duration, plain, spaced, useNow } from '../ui/ui'

const stepNames = new Map([
  ['StartNode (Start)', 'Start the first node'],
  ['StartNode (Join)', 'Start a node that joins'],
  ['StartNode (Recover)', 'Start a node from the ledger'],
  ['Wait: Endpoint', 'Wait for the endpoint'],
  ['Wait: FirstNode', 'Wait for the first node'],
  ['Wait: Joining', 'Wait for nodes to join'],
  ['Wait: NoPrimary', 'Wait for a primary'],
  ['Wait: QuorumAtRisk', 'Wait until the quorum is safe'],
  ['Wait: Recovery', 'Wait for the recovery'],
  ['Wait: Resuming', 'Wait for nodes to resume'],
  ['Wait: Retiring', 'Wait for a node to retire'],
  ['Wait: StateTooLarge', 'Wait until the state fits the new nodes'],
  ['Wait: TooFewVoters', 'Wait until most nodes vote'],
])

// stepWords reads the reconciler's names. Most need only spaces: TrustNode 3 is Trust node 3.
export const stepWords = (s: string) =>
  stepNames.get(s) ??
  spaced(s)
    .replace(/^Wait: /, 'Wait for: ')
    .replace(/\(([A-Z])/g, (_, c: string) => `(${c.toLowerCase()}`)

const set = (t?: string) => !!t && !t.startsWith('0001')

export function OperationSteps({ op }: { op: api.Operation }) {
  const now = useNow(1000)
  return (
    <ol className="steps" aria-live="polite">
      {(op.steps ?? []).map((s, i) => {
        const ended = set(s.endedAt)
        const failed = s.status === 'Failed' || s.status === 'Canceled'
        const outdated = ended && !failed && s.name.startsWith('Wait: ') // its message says what it waited for
        const took = duration(Math.max(0, (ended ? Date.parse(s.endedAt!) : now) - Date.parse(s.startedAt)) / 1000)
        return (
          <li key={i}>
            <Glyph tone={failed ? 'failed' : ended ? 'healthy' : 'working'} />
            <div className="body">
              <b>{stepWords(s.name)}</b>
              {s.message && !outdated && <div className={failed ? 'error' : 'muted'}>{plain(s.message)}</div>}
              {s.progress && (
                <div aria-live="off">
                  {s.progress.total > 0 && (
                    <progress max={s.progress.total} value={s.progress.done} aria-label={s.progress.work} />
                  )}
                  <div className="small muted">{s.progress.text}</div>
                </div>
              )}
            </div>
            <span className="muted small">{ended ? took : `running for ${took}`}</span>
          </li>
        )
      })}
      {!op.steps?.length && !op.ended && (
        <li>
          <Glyph tone="working" />
          <span className="body muted">Waiting to start</span>
          <span />
        </li>
      )}
    </ol>
  )
}
