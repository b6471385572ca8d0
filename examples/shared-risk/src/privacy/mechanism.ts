// The sums of a question, with differential privacy. The unit of privacy is a bank: if one bank's
// file is replaced by an empty one, the probability of any answer changes by a factor of at most
// exp(epsilon). Half of epsilon pays for the amounts, and half for the choice of the groups to show.
import type { Accuracy, Rules } from '../api'
import { discreteLaplace, type Random } from './noise'

/** One bank in a count of banks. Counts are finer than a bank, since a bank can count in part. */
const oneBank = 1000n

/** A group with too few banks is shown at most once in so many answers. */
const smallGroupOdds = 10_000

/** In place of the amount of a group that is not shown. */
export const withheld = -1n

export const thousandths = (epsilon: number) => Math.round(epsilon * 1000)

/** The most that one bank adds to all groups together. The noise is made for these bounds. */
function bounds(rules: Rules, groups: number) {
  return { cents: BigInt(rules.cap_per_bank) * 100n, count: BigInt(Math.min(rules.groups_per_bank, groups)) * oneBank }
}

/** What one bank adds to each group, given its cents in each. Beyond a bound, all groups shrink in proportion. */
export function contribution(rules: Rules, cents: bigint[]): { cents: bigint; count: bigint }[] {
  const most = bounds(rules, cents.length)
  const total = cents.reduce((sum, c) => sum + c, 0n)
  const present = BigInt(cents.filter(c => c > 0n).length)
  const count = present * oneBank > most.count ? most.count / present : oneBank
  return cents.map(c => ({ cents: total > most.cents ? (c * most.cents) / total : c, count: c > 0n ? count : 0n }))
}

/** Floating point is safe here: only public numbers go in. */
export function accuracy(rules: Rules, groups: number): Accuracy {
  const half = rules.epsilon_per_question / 2
  const countScale = Math.min(rules.groups_per_bank, groups) / half
  // Noise of the scale b reaches x with a probability below exp(-x/b).
  const safety = Math.ceil(countScale * Math.log(smallGroupOdds))
  return {
    epsilon: rules.epsilon_per_question,
    margin: Math.ceil((rules.cap_per_bank / half) * Math.log(20)),
    threshold: rules.minimum_banks - 1 + safety,
  }
}

/**
 * The amount of each group in whole units of the currency, or `withheld`. `banks` has each bank's
 * cents by cell. Only noisy numbers decide what is shown: a test of the true number of banks would
 * tell whether one more bank is in the group.
 */
export function noisySums(rules: Rules, groups: number[][], banks: Float64Array[], random: Random): bigint[] {
  const sums = groups.map(() => ({ cents: 0n, count: 0n }))
  for (const totals of banks) {
    const own = groups.map(cells => {
      let cents = 0
      for (let i = 0; i < cells.length; i++) cents += totals[cells[i]]
      return BigInt(cents)
    })
    contribution(rules, own).forEach((part, group) => {
      sums[group].cents += part.cents
      sums[group].count += part.count
    })
  }
  const most = bounds(rules, groups.length)
  const epsilon = BigInt(thousandths(rules.epsilon_per_question))
  // The scale is bound / (epsilon / 2), with epsilon in thousandths.
  const noise = (bound: bigint) => discreteLaplace(random, bound * 2000n, epsilon)
  const threshold = BigInt(accuracy(rules, groups.length).threshold) * oneBank
  return sums.map(sum => {
    const count = sum.count + noise(most.count)
    const cents = sum.cents + noise(most.cents)
    if (count < threshold) return withheld
    return cents < 0n ? 0n : (cents + 50n) / 100n
  })
}
