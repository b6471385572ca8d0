// A shard of a sum has as its key the group, SEPARATOR and one byte. Its value is two doubles: the sum and the count.
// The node changes them, in internal/script/rows/sums.go.
import { Invalid } from './errors'

/** More shards mean fewer conflicts, but a read visits them all. With 16, a list of sums cost twice as much. */
export const SHARDS = 4
/** With this bound on each shard, their total is exact, and a write need not read the others. */
const SHARD_MAX = Math.floor(Number.MAX_SAFE_INTEGER / SHARDS)

export class SumTooLarge extends Invalid {
  constructor() {
    super(`A part of a sum would pass ±${SHARD_MAX}, and could lose digits. Use a larger unit.`)
  }
}
