import type { Issue, StandardSchema } from 'synod:db'
import { checkType } from './checks'
import { Invalid } from './errors'
import { compileAfterLoad } from './zod'

export type Validate = (value: unknown) => unknown

const ISSUES_SHOWN = 5

/** Returns a function that gives the row to store, or throws Invalid. */
export function validatorOf(schema: unknown): Validate {
  if (schema === undefined) return value => value
  const standard = (schema as StandardSchema<unknown, unknown> | null)?.['~standard']
  if (!standard) {
    checkType('A schema that is no Standard Schema', schema, 'function')
    return value => synchronous((schema as Validate)(value))
  }
  compileAfterLoad(schema)
  return value => {
    const result = synchronous(standard.validate(value))
    if (!result.issues) return result.value
    const issues = [...result.issues].slice(0, ISSUES_SHOWN)
    throw new Invalid(`The row is not valid: ${issues.map(describeIssue).join('; ')}`)
  }
}

function synchronous<T>(result: T | Promise<unknown>): T {
  if (!(result instanceof Promise)) return result
  result.catch(() => {}) // An unhandled rejection would hide the error below.
  throw new TypeError('The schema is asynchronous, but tables are synchronous. Await such checks before the write.')
}

function describeIssue({ path = [], message }: Issue): string {
  const names = Array.from(path, step => String(typeof step === 'object' ? step.key : step))
  return names.length > 0 ? `${names.join('.')}: ${message}` : message
}
