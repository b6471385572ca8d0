// The verifier's results, step by step.
import { Glyph, type Tone } from '../ui/ui'
import type { VerdictKind } from './verdict'
import type { EvidenceVerdict, Step } from './verifier'

const tones: Record<Step['result'], Tone> = {
  ok: 'healthy',
  failed: 'failed',
  'not reached': 'stopped',
  'not compared': 'stopped',
  unproven: 'attention',
}

export function Steps({ steps }: { steps: Step[] }) {
  return (
    <ol className="steps">
      {steps.map(s => (
        <li key={s.name}>
          <Glyph tone={tones[s.result]} />
          <div className="body">
            <b>{s.name}</b>
            {s.value && <div className="hash muted">{s.value}</div>}
            {s.text && <div className={s.result === 'failed' ? 'error' : 'muted'}>{s.text}</div>}
          </div>
          <span className={s.result === 'failed' ? 'error' : 'muted'}>{s.result}</span>
        </li>
      ))}
    </ol>
  )
}

// kindOfEvidence follows the verifier's own word: evidence can be accepted although it proves nothing, or was compared
// with nothing.
export function kindOfEvidence(v: EvidenceVerdict): VerdictKind {
  if (!v.accepted) return 'refused'
  return v.verdict.startsWith('verified') ? 'verified' : 'consistent'
}

// Verdict is a result in words, with its steps.
export function Verdict({ v }: { v: EvidenceVerdict }) {
  return (
    <>
      <p className="prose">
        <b>{sentence(v.verdict)}</b>
      </p>
      {v.warning && (
        <p className="prose">
          <b>Warning:</b> {v.warning}.
        </p>
      )}
      {v.hint && <p className="prose">{sentence(v.hint)}</p>}
      {v.note && <p className="prose">{sentence(v.note)}</p>}
      <Steps steps={v.steps} />
    </>
  )
}

export const sentence = (s: string) => `${s.charAt(0).toUpperCase()}${s.slice(1)}.`
