// lacksData refuses a call that a constructor of Intl, such as NumberFormat, could answer only with locale data.
export function lacksData(service: string, what: string): never {
  throw new RangeError(
    `a node lacks the locale data of Intl.${service} for ${what}: install @formatjs/intl-${service.toLowerCase()} and the polyfills that it requires, and import their polyfill-force.js and locale data first`,
  )
}
