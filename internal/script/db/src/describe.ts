// What tools tell members about a bundle. They call it when all modules have loaded, and it reads no store.
import { asWritten, isSelfContained, type Selector } from './fields'
import { declaredJobs } from './job'
import { textKeys } from './keys'
import { sourceOf } from './state'
import { declaredTables } from './table'

const shown = (selector: Selector) => selector.fields ?? asWritten(selector)

export function describe() {
  const byName = new Map(declaredTables.all().map(table => [table.name, table]))
  return {
    tables: [...byName.values()].map(table => ({
      name: table.name,
      version: table.version,
      upgrades: Object.keys(table.upgrade).map(Number),
      textKey: table.layout === textKeys,
      key: shown(table.key),
      keyNeedsSource: !isSelfContained(table.key),
      source: sourceOf(table),
      defaults: table.defaults,
      views: table.views.map(({ id, unique, selectors }) => ({ id, unique, selectors: selectors.map(shown) })),
    })),
    jobs: declaredJobs.all().map(job => ({ name: job.name(), every: job.every })),
  }
}
