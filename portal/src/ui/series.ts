// Series with gaps, such as the latency of a service that gets few requests.
import type { Points } from './layout'

// isolated returns the positions of values that no line would show: those in runs of at most `width` values.
export function isolated(values: Points, width: number): number[] {
  const runs: number[][] = [[]]
  values.forEach((v, i) => (v === null ? runs.push([]) : runs.at(-1)!.push(i)))
  return runs.filter(run => run.length <= width).flat()
}

// measured returns the positions at which some series has a value.
export const measured = (times: number[], series: { values: Points }[]) =>
  [...times.keys()].filter(i => series.some(s => typeof s.values[i] === 'number'))
