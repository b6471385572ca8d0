// The two endpoints under /synod/jobs.
import type { Reply } from 'synod:db'
import { requireAtomic } from './atomic'
import { ChangedDefault } from './defaults'
import type { Definition } from './definition'
import { errorReply } from './errors'
import { declaredJobs, type Job, runStep } from './job'
import { isDue, maintain, progressOf } from './maintain'
import { servesAll } from './state'
import { declaredTables } from './table'

const JOB_NAME = /^[\w$][\w.$-]{0,199}$/

/** literalNames are the names of tables that anybody can read in the bundle. */
export function jobRoutes(literalNames: string[]) {
  requireAtomic(undefined) // No framework calls a job.
  const jobs = collectJobs(literalNames)
  return {
    list(): Reply {
      const listed = [...jobs].map(([name, found]) => {
        const wait = found.wait()
        return { name, due: wait === 0, next_ms: wait, ...found.progress?.() }
      })
      return { statusCode: 200, body: { jobs: listed } }
    },
    step(request: { params: { name: string } }): Reply | Promise<Reply> {
      const found = jobs.get(request.params.name.replaceAll('%24', '$'))
      return found ? runStep(found) : errorReply(404, 'ResourceNotFound', 'The application has no job of this name.')
    },
  }
}

/** Those of tables come first, because the others may need their indexes. */
function collectJobs(literalNames: string[]): Map<string, Job> {
  const jobs = new Map<string, Job>()
  const add = (name: string, found: Job) => {
    if (!JOB_NAME.test(name))
      throw new TypeError(`A job has the name "${name}". Use up to 200 of A-Z, a-z, 0-9 and _$.-`)
    if (jobs.has(name)) throw new TypeError(`Two jobs have the name "${name}". Export one under another name.`)
    jobs.set(name, found)
  }
  for (const [i, definition] of distinctTables(literalNames).entries()) {
    add(publicName(definition, literalNames) ?? `table-${i + 1}`, jobOf(definition))
  }
  for (const own of declaredJobs.all()) add(own.name(), own)
  return jobs
}

function jobOf(table: Definition): Job {
  return {
    wait: () => ifDefaultHasChanged(0, () => (isDue(table) ? 0 : undefined)),
    step: () => maintain(table),
    progress: () => ifDefaultHasChanged({ phase: 'failed', percent: 0 }, () => listedProgress(table)),
  }
}

function listedProgress(table: Definition) {
  const progress = progressOf(table)
  return progress && servesAll(table) ? { ...progress, serves: true as const } : progress
}

/** The job of such a table fails. That must not hide the other jobs. */
function ifDefaultHasChanged<T>(result: T, otherwise: () => T): T {
  try {
    return otherwise()
  } catch (error) {
    if (error instanceof ChangedDefault) return result
    throw error
  }
}

/** A computed name may come from private data. */
function publicName({ name }: Definition, literalNames: string[]): string | undefined {
  const jobName = `table.${name}`.replace(/^table\.public:/, 'public-table.')
  return literalNames.includes(name) && JOB_NAME.test(jobName) ? jobName : undefined
}

/** The jobs of two definitions would undo each other's work for ever. */
function distinctTables(literalNames: string[]): Definition[] {
  const byName = new Map<string, Definition>()
  for (const definition of declaredTables.all()) {
    const { name, fingerprint } = definition
    const other = byName.get(name)
    if (other && other.fingerprint !== fingerprint) {
      const which = literalNames.includes(name) ? `The table "${name}"` : 'A table'
      throw new TypeError(`${which} is declared twice, with different options. Declare it once, and import it.`)
    }
    byName.set(name, definition)
  }
  return [...byName.values()]
}
