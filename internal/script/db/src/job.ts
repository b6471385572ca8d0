// An application's jobs. Anybody may call them, so a response tells only how much work is left.
import type { JobOptions, Migration, Reply, Step } from 'synod:db'
import { checkObject, checkOptions, checkType, exactJSON } from './checks'
import { Declared } from './declared'
import { errorReply, NotReady, StaleCursor } from './errors'
import { readJSON } from './store'

const JOBS_MAP = '#jobs'
const UNIT_MS: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }
/** If a run ended further in the future than this, a clock was wrong, and the job does not wait for that time. */
const CLOCK_SKEW_MS = 60_000

/** Only the application knows whether a step may be repeated. */
const STALE_CURSOR =
  'An index or sum has changed while the job was reading it, so the job would miss rows or count them twice. ' +
  'Deploy a step that catches StaleCursor, undoes what this run has counted, and returns { more: true }.'

export interface Job {
  /** The milliseconds until it is due: 0 for now, undefined for never. */
  wait(): number | undefined
  /** Returns whether another step is needed. */
  step(): boolean | Promise<boolean>
  /** Only the job of a table has it. */
  progress?(): (Migration & { serves?: true }) | undefined
}

/** A run has either ended, or is between two steps. */
interface Run {
  endedAt?: number
  cursor?: unknown
}

interface OwnJob extends Job {
  every: number | undefined
  /** Throws unless the job is exported under exactly one name. */
  name(): string
}

export const declaredJobs = new Declared<OwnJob>()
const entryModules: Record<string, unknown>[] = []

/** Each entry module ends with a call of this, with its own exports. */
export function nameJobs(exports: Record<string, unknown>): void {
  entryModules.push(exports)
}

function exportNames(handler: unknown): string[] {
  const names = entryModules.flatMap(exports => Object.keys(exports).filter(name => exports[name] === handler))
  return [...new Set(names)]
}

export function job(options: JobOptions, step: Step<unknown>): () => Promise<Reply> {
  checkOptions('job', options, ['every'])
  checkType("A job's step", step, 'function')
  const every = options.every === undefined ? undefined : millisecondsOf(options.every)
  // It is made here, so that its stack has the line of the declaration.
  const unnamed = new TypeError('This job would never run. Export it, under one name, from a module of app.json.')
  const handler = () => runStep(own)
  const key = () => ccf.strToBuf(own.name())
  const lastRun = () => readJSON<Run>(ccf.kv[JOBS_MAP], key()) ?? {}
  const own: OwnJob = {
    every,
    name() {
      const names = exportNames(handler)
      if (names.length !== 1) throw unnamed
      return names[0]
    },
    wait: () => waitAfter(lastRun(), every),
    async step() {
      const progress = (await step({ cursor: lastRun().cursor })) ?? {}
      checkObject("The result of a job's step", progress)
      const { cursor, more = cursor !== undefined && cursor !== null } = progress
      checkType('more', more, 'boolean')
      const run: Run = more ? { cursor } : { endedAt: Date.now() }
      ccf.kv[JOBS_MAP].set(key(), ccf.strToBuf(exactJSON(run)))
      return more
    },
  }
  declaredJobs.add(own)
  return handler
}

function millisecondsOf(every: string | number): number {
  const match = /^(\d+)(ms|s|m|h|d)$/.exec(typeof every === 'number' ? `${every}ms` : every)
  const milliseconds = match ? Number(match[1]) * UNIT_MS[match[2]] : 0
  if (milliseconds === 0 || !Number.isSafeInteger(milliseconds)) {
    throw new TypeError(
      `every is ${JSON.stringify(every)}. Use a positive integer with ms, s, m, h or d, such as "5m".`,
    )
  }
  return milliseconds
}

function waitAfter({ endedAt }: Run, every: number | undefined): number | undefined {
  if (endedAt === undefined) return 0
  if (every === undefined) return undefined
  const elapsed = Date.now() - endedAt
  return elapsed < -CLOCK_SKEW_MS ? 0 : Math.max(0, every - elapsed)
}

export async function runStep(called: Job): Promise<Reply> {
  try {
    const ran = called.wait() === 0
    const more = ran && (await called.step())
    return { statusCode: 200, body: { ran, more } }
  } catch (thrown) {
    ccf.rpc.setApplyWrites(false)
    // It stays due, and waits for the table's job.
    if (thrown instanceof NotReady) return { statusCode: 200, body: { ran: false, more: false } }
    const error = thrown instanceof Error ? thrown : new Error('A job has thrown a value that is no Error.')
    // With a status of 500, the node logs the type and the line of the last error whose stack was read.
    void error.stack
    if (error instanceof StaleCursor) return errorReply(500, error.code, STALE_CURSOR)
    return errorReply(500, 'JobFailed', "The job has failed. The node's log has the exception's type and line.")
  }
}
