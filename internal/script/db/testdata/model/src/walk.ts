// A job that pages through an index or sum while the history deploys other code.
import * as db from 'synod:db'
import type { Untyped } from './code'
import { check, same } from './expect'
import { type Entry, remaining } from './lists'
import { type Model, type Stored, text } from './model'

const LIMIT = 2

/** What was true when the job's cursor was made. */
interface Place {
  id: string
  last: Entry
  /** By the form in which each row was written. */
  tuples: Map<Stored, string>
  /** Whether a deployment may have moved entries since. */
  isDisturbed: boolean
}

export class Walk {
  private place: Place | undefined
  private runs = 0
  private source: Untyped
  private page: db.Page<unknown> | undefined
  private readonly handler = db.job({}, ({ cursor }) => {
    this.page = this.source.list({ limit: LIMIT, after: this.place && cursor })
    return { more: true, cursor: this.page!.cursor }
  })

  constructor(private readonly model: Model) {
    ;(db as Untyped).__nameJobs({ walk: this.handler })
  }

  noteDeployment(): void {
    const { model, place } = this
    if (model.code.released) this.place = undefined
    else if (place) place.isDisturbed ||= !model.views[place.id] || !model.isSteady(place.id)
  }

  async step(table: Untyped): Promise<void> {
    const { model, place } = this
    const ids = Object.keys(model.views)
    const id = place?.id ?? ids[this.runs++ % ids.length]
    if (model.code.released || !model.views[id]) return
    const [kind, name] = id.split('.')
    this.source = table[kind][name]
    this.page = undefined
    const { body } = (await this.handler()) as Untyped
    if (body.error?.code === 'StaleCursor') {
      check(place?.isDisturbed, `a cursor of ${id} is refused without need`)
      this.place = undefined
    }
    if (this.page) this.checkPage(id, this.page)
  }

  private checkPage(id: string, page: db.Page<unknown>): void {
    const { model, place } = this
    const tuples = new Map(model.all().map(item => [item.forms[0], text(item.tuples[id])]))
    for (const [row, before] of place?.tuples ?? []) {
      same(`${id} takes a cursor from before ${text(row)} has moved`, tuples.get(row) ?? before, before)
    }
    const wanted = remaining(model.entriesOf(id) ?? [], {}, false, place?.last).slice(0, LIMIT)
    const items = wanted.map(({ item }) => item)
    same(`the job's page of ${id}`, page.items, items)
    this.place = page.cursor ? { id, last: wanted.at(-1)!, tuples, isDisturbed: !model.isSteady(id) } : undefined
  }
}
