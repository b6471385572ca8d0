// Packages test a zone's name with Intl.DateTimeFormat. They take any exception to mean that there is no such
// zone, and go on with an invalid date, which is neither before nor after a deadline. So in a bundle with such a
// package, a missing zone fails the request.
import { missingZone } from './intl/missing-zone'

// failRequest fails the request in a way that nothing can catch.
//
// An unhandled rejection would not do, because a node forgives those while modules load. So a promise job
// itself throws: the job settles its result with the functions that the promise's species has given it.
function failRequest(error: Error): void {
  function fail(): never {
    throw error
  }
  class Failing {
    constructor(executor: (resolve: unknown, reject: unknown) => void) {
      executor(fail, fail)
    }
  }
  const promise = Object.assign(Promise.resolve(), { constructor: { [Symbol.species]: Failing } })
  void promise.then()
}

missingZone.listener = failRequest
