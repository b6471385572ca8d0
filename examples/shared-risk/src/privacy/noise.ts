// Noise from the discrete Laplace distribution, drawn exactly. All arithmetic is on whole
// numbers: the gaps between floating-point numbers would show which value the noise was added to.
// The method is that of Canonne, Kamath and Steinke, "The Discrete Gaussian for Differential
// Privacy" (2020), algorithms 1 and 2.
import { generateAesKey } from '@microsoft/ccf-app/crypto'

/** Returns 64 random bits. */
export type Random = () => bigint

/** Bits from the node's generator for keys. Math.random is predictable. */
export function secureRandom(): Random {
  const words: bigint[] = []
  return () => {
    if (words.length === 0) words.push(...new BigUint64Array(generateAesKey(256)))
    return words.pop() as bigint
  }
}

/** A number from 0 to n - 1, each with the same probability. */
export function uniform(random: Random, n: bigint): bigint {
  let span = 1n << 64n
  while (span < n) span <<= 64n
  const fair = span - (span % n)
  for (;;) {
    let drawn = 0n
    for (let left = span; left > 1n; left >>= 64n) drawn = (drawn << 64n) | random()
    if (drawn < fair) return drawn % n
  }
}

/** True with probability exp(-a/b), for a <= b. */
function bernoulliExp(random: Random, a: bigint, b: bigint): boolean {
  let k = 1n
  while (uniform(random, b * k) < a) k++
  return k % 2n === 1n
}

/** A whole number x with probability proportional to exp(-|x| / scale), where scale is t/s. */
export function discreteLaplace(random: Random, t: bigint, s: bigint): bigint {
  for (;;) {
    const low = uniform(random, t)
    if (!bernoulliExp(random, low, t)) continue
    let high = 0n
    while (bernoulliExp(random, 1n, 1n)) high++
    const size = (low + t * high) / s
    const negative = uniform(random, 2n) === 1n
    if (negative && size === 0n) continue // zero would come twice as often
    return negative ? -size : size
  }
}
