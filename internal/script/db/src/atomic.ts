// Savepoints. A node has one stack of them for the whole request, so it cannot tell whose write it undoes.
//
// Async functions can run interleaved, as the calls of a batch do. So an async function in atomic begins only when
// no other promise job is left. All jobs from then on are its own, and its savepoint ends when they have run.
import { checkType } from './checks'

const AsyncFunction = (async () => {}).constructor

/** The functions that wait for the end of all jobs: first those of the request, then those of each async savepoint. */
type Level = (() => void)[]
const levels: Level[] = [[]]
let isDispatching = false
/** The number of synchronous savepoints that have not ended. */
let synchronousDepth = 0

/** Why rows may be written only in atomic, and what to do. */
let requirement: string | undefined

/** An entry module ends with a call of this, if it imports a framework that the build cannot protect. */
export function requireAtomic(why: string | undefined): void {
  requirement = why
}

export function refuseUnprotectedWrite(): void {
  if (requirement === undefined || synchronousDepth > 0 || levels.length > 1) return
  const error = new TypeError(`A row is written outside atomic. ${requirement}`)
  void Promise.reject(error) // The framework may catch the error, but not the unhandled rejection.
  throw error
}

export function atomic(action: () => unknown): unknown {
  checkType('The argument of atomic', action, 'function')
  if (!(action instanceof AsyncFunction)) return runAtOnce(action)
  if (synchronousDepth > 0) throw new TypeError('An async function in atomic needs async in the outer atomic too.')
  return runAlone(action)
}

function runAtOnce(action: () => unknown): unknown {
  let keep = false
  ccf.savepoint.begin()
  synchronousDepth++
  try {
    const result = action()
    if (typeof (result as PromiseLike<unknown> | undefined)?.then === 'function') throw failRequest()
    keep = true
    return result
  } finally {
    synchronousDepth--
    ccf.savepoint.end(keep)
  }
}

/** The promise's later writes are in no savepoint. A framework may catch the error, but not the unhandled rejection. */
function failRequest(): TypeError {
  const error = new TypeError('The function in atomic returns a promise. Declare it as async: atomic(async () => …).')
  void Promise.reject(error)
  return error
}

async function runAlone(action: () => unknown): Promise<unknown> {
  await turnIn(levels[levels.length - 1])
  const own: Level = []
  let keep = false
  ccf.savepoint.begin()
  levels.push(own)
  try {
    const result = await action()
    keep = true
    return result
  } finally {
    // The function may have left work behind, as Promise.all does when one of its promises is rejected.
    do await turnIn(own)
    while (own.length > 0)
    levels.pop()
    ccf.savepoint.end(keep)
  }
}

function turnIn(level: Level): Promise<void> {
  if (!isDispatching) void dispatch()
  return new Promise(resolve => level.push(resolve))
}

async function dispatch(): Promise<void> {
  isDispatching = true
  try {
    for (;;) {
      await undefined
      if (ccf.savepoint.hasPendingJobs()) continue
      const next = levels[levels.length - 1].shift()
      if (!next) return
      next()
    }
  } finally {
    isDispatching = false
  }
}
