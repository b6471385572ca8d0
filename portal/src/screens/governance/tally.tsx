// The votes on a proposal by name, and what follows from them.
import type { Held } from '../../crypto/keys'
import { endingOf, groupsOf, type Tally } from '../../network/tally'
import { Glyph, Mark, Name, Notice, Panel, count, plain, type Tone } from '../../ui/ui'

const tones: Record<string, Tone> = { For: 'healthy', Against: 'failed', Missing: 'stopped' }

export function Votes({ tally, ballots, held }: { tally?: Tally; ballots: number; held: Held[] }) {
  return (
    <Panel title="Votes" actions={<Mark kind="reported" text="the timeline has the signed ballots" />}>
      {tally ? <Voters tally={tally} held={held} /> : <p>The proposal has {count(ballots, 'ballot')}.</p>}
    </Panel>
  )
}

function Voters({ tally, held }: { tally: Tally; held: Held[] }) {
  return (
    <>
      <p>
        {tally.for.length} for, {tally.against.length} against, {tally.missing.length} missing.
        {!!tally.needed && ` The proposal needs ${count(tally.needed, 'vote')} in favour.`}
      </p>
      <ul className="steps" aria-label="Votes">
        {groupsOf(tally).flatMap(({ label, voters }) =>
          voters.map(v => (
            <li key={v.memberId}>
              <Glyph tone={tones[label] ?? 'unknown'} />
              <div className="body">
                <b title={v.memberId}>
                  <Name>{v.name}</Name>
                </b>{' '}
                {held.some(k => k.memberId === v.memberId) && <span className="tag">key here</span>}
              </div>
              <span className="muted">{v.note ? `${label}: ${plain(v.note)}` : label}</span>
            </li>
          )),
        )}
      </ul>
    </>
  )
}

// Outcome explains a proposal that will not take effect.
export function Outcome({ state, tally }: { state: string; tally?: Tally }) {
  const ending = endingOf(state)
  if (ending) return <Notice tone="info">{ending}</Notice>
  if (!tally?.cannotPass) return null
  return (
    <Notice tone="attention">
      <b>This proposal cannot pass with the present members</b>
      <p>Its proposer should withdraw it: while it is open, a change of members could still let it pass.</p>
    </Notice>
  )
}
