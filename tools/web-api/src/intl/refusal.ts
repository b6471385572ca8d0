// lacksData refuses a call that a constructor of Intl, such as NumberFormat, could answer only with locale data.
export function lacksData(service: string, what: string): never {
  throw new RangeError(
    `a node lacks the locale data of Intl.${service} for ${what}: install @formatjs/intl-${service.toLowerCase()} and the polyfills that it requires, and import their polyfill-force.js and locale data first`,
  )
}

// failRequest throws an error that fails the request even if something catches it.
//
// An unhandled rejection would not do, because a node forgives those while modules load. So a promise job
// itself throws: the job settles its result with the functions that the promise's species has given it.
export function failRequest(error: Error): never {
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
  throw error
}
