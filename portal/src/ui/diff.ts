// Differences of texts by lines.
import { diffArrays } from 'diff'

export interface Line {
  kind: '+' | '-' | ' '
  text: string
  number?: number // in the new text
}

// The time grows with the square of the changed lines. With more, the whole text counts as replaced.
const CHANGES_MAX = 4000

const marked = (kind: Line['kind'], texts: string[]): Line[] => texts.map(text => ({ kind, text }))

export function diffLines(before: string, after: string): Line[] {
  const a = before ? before.split('\n') : []
  const b = after ? after.split('\n') : []
  const parts = diffArrays(a, b, { maxEditLength: CHANGES_MAX })
  if (!parts) return [...marked('-', a), ...marked('+', b)]
  return parts.flatMap(part => marked(part.added ? '+' : part.removed ? '-' : ' ', part.value))
}

// fold leaves out unchanged lines that are far from any change.
export function fold(lines: Line[], around = 3): (Line | { kind: '…'; text: string })[] {
  const keep = lines.map(() => false)
  lines.forEach((l, i) => {
    if (l.kind !== ' ')
      for (let j = Math.max(0, i - around); j <= Math.min(lines.length - 1, i + around); j++) keep[j] = true
  })
  const out: (Line | { kind: '…'; text: string })[] = []
  let skipped = 0
  lines.forEach((l, i) => {
    if (keep[i]) {
      if (skipped) out.push({ kind: '…', text: unchanged(skipped) })
      skipped = 0
      out.push(l)
    } else skipped++
  })
  if (skipped && out.length) out.push({ kind: '…', text: unchanged(skipped) })
  return out
}

const unchanged = (lines: number) => `${lines} unchanged ${lines === 1 ? 'line' : 'lines'}`
