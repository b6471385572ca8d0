// How handlers refuse a request.

/** Its message goes to the caller. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message)
  }
}

/** Each refusal of a workload names the check that has failed. After a 401, a client attests again. */
export const failed = (check: string, reason: string, status = 401): Refusal =>
  new Refusal(status, check, `the check "${check}" has failed: ${reason}`)

/** Runs a function that reads what a workload has sent, and turns any exception into a refusal. */
export function reading<T>(check: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof Refusal ? error : failed(check, `it is malformed: ${(error as Error).message}`)
  }
}
