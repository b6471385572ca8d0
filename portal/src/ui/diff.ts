// Differences of texts by lines: the longest common subsequence. Long texts are first cut at lines that
// both have once. A part that is still too long counts as replaced.

export interface Line {
  kind: '+' | '-' | ' '
  text: string
  number?: number // in the new text
}

const CELLS_MAX = 4_000_000

export function diffLines(before: string, after: string): Line[] {
  const a = before ? before.split('\n') : []
  const b = after ? after.split('\n') : []
  let head = 0
  while (head < a.length && head < b.length && a[head] === b[head]) head++
  let tail = 0
  while (tail < a.length - head && tail < b.length - head && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++
  const x = a.slice(head, a.length - tail)
  const y = b.slice(head, b.length - tail)
  const out: Line[] = a.slice(0, head).map(text => ({ kind: ' ', text }))
  return out.concat(
    x.length * y.length > CELLS_MAX ? inParts(x, y) : middle(x, y),
    marked(' ', b.slice(b.length - tail)),
  )
}

const marked = (kind: Line['kind'], texts: string[]): Line[] => texts.map(text => ({ kind, text }))

// Anchor is a line that both texts have once, with the one before it in both.
interface Anchor {
  i: number
  j: number
  previous?: Anchor
}

// lastAnchor returns the end of the longest chain of anchors, by patience sorting.
function lastAnchor(x: string[], y: string[]): Anchor | undefined {
  const places = (lines: string[]) => lines.reduce((m, l, i) => m.set(l, m.has(l) ? -1 : i), new Map<string, number>())
  const inY = places(y)
  const piles: Anchor[] = []
  for (const [line, i] of places(x)) {
    const j = inY.get(line) ?? -1
    if (i < 0 || j < 0) continue
    let [low, high] = [0, piles.length]
    while (low < high) {
      const half = (low + high) >> 1
      if (piles[half]!.j < j) low = half + 1
      else high = half
    }
    piles[low] = { i, j, previous: piles[low - 1] }
  }
  return piles.at(-1)
}

function inParts(x: string[], y: string[]): Line[] {
  const parts: Line[][] = []
  let end = { i: x.length, j: y.length }
  for (let at = lastAnchor(x, y); at; at = at.previous) {
    parts.push(middle(x.slice(at.i + 1, end.i), y.slice(at.j + 1, end.j)), marked(' ', [x[at.i]!]))
    end = at
  }
  parts.push(middle(x.slice(0, end.i), y.slice(0, end.j)))
  return parts.reverse().flat()
}

function middle(x: string[], y: string[]): Line[] {
  if (x.length * y.length > CELLS_MAX) return [...marked('-', x), ...marked('+', y)]
  const w = y.length + 1
  const length = new Uint32Array((x.length + 1) * w)
  for (let i = x.length - 1; i >= 0; i--) {
    for (let j = y.length - 1; j >= 0; j--) {
      length[i * w + j] =
        x[i] === y[j] ? length[(i + 1) * w + j + 1]! + 1 : Math.max(length[(i + 1) * w + j]!, length[i * w + j + 1]!)
    }
  }
  const out: Line[] = []
  let i = 0
  let j = 0
  while (i < x.length || j < y.length) {
    if (i < x.length && j < y.length && x[i] === y[j]) {
      out.push({ kind: ' ', text: x[i++]! })
      j++
    } else if (i < x.length && (j === y.length || length[(i + 1) * w + j]! >= length[i * w + j + 1]!)) {
      out.push({ kind: '-', text: x[i++]! })
    } else {
      out.push({ kind: '+', text: y[j++]! })
    }
  }
  return out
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
