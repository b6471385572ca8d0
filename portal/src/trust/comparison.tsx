import { Mark, plain } from '../ui/ui'
import { sentence } from '../verify/steps'
import { ReadersAnswer } from '../verify/who_can_read'
import { Differs, type Comparison } from './charter'

// ComparisonView shows the check before an activation. Its sentences come from the Go code.
// Once the member has joined, the holders of shares are no longer those of the check.
export function ComparisonView({ c, joined }: { c: Comparison; joined?: boolean }) {
  const shares = c.readers.sections.filter(s => s.topic === 'shares')
  const seals = c.readers.operator.reasons.some(r => r.way === 'sealing')
  const isPlain = !c.differences.length && !c.warnings.length
  const summary = c.withCharter
    ? 'The network is as its founder has set it up.'
    : 'The network has your keys. Its other members, its rules and its code are not compared.'
  return (
    <div className="tight comparison">
      <p>
        {c.accepted ? isPlain ? summary : sentence(c.verdict) : <b>{sentence(c.verdict)}</b>}{' '}
        {c.accepted && c.relayed && <Mark kind="reported" />}
      </p>
      {c.differences.map(d => (
        <p key={d.stage + d.field + d.text}>
          <b>Difference in {d.field}:</b> {d.text}
        </p>
      ))}
      {c.hint && <p>{sentence(c.hint)}</p>}
      {c.warnings.map(text => (
        <p key={text} className="s-attention">
          {sentence(text)}
        </p>
      ))}
      {c.accepted && !c.withCharter && !joined && <ReadersAnswer answer={{ ...c.readers, sections: shares }} />}
      {c.accepted && c.withCharter && seals && <p>{shares[0]?.title}</p>}
      {c.accepted && (
        <details>
          <summary>What this rests on</summary>
          <div className="tight">
            {isPlain && <p>{sentence(c.verdict)}</p>}
            {c.relayed && (
              <p>
                The managed service has relayed the node’s responses, and could have changed them. Once the service is
                open, this browser asks a node itself.
              </p>
            )}
            {c.not_compared.length > 0 && <p>Not compared: {c.not_compared.join('; ')}.</p>}
            <ReadersAnswer answer={c.readers} />
          </div>
        </details>
      )}
    </div>
  )
}

export const Refusal = ({ error }: { error: Error }) =>
  error instanceof Differs ? <ComparisonView c={error.comparison} /> : <p>{plain(error.message)}</p>
