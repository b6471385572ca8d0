// What the parts of the page share: calls with the user's key, and ways to show values.
import { download, el, type Identity, notice, RequestError, type Result, send } from 'kit/web'
import type { Overview } from '../src/api'

export interface Session {
  who: Identity
  overview: Overview
  round: Overview['rounds'][number]
  /** Loads the overview again, and updates the round's part. */
  refresh(): Promise<void>
}

/** Asks again while the node does not know yet that a payment or an opening is committed. */
export async function post(who: Identity, path: string, body?: unknown, headers = {}): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await send(who, 'POST', path, body, headers)
    } catch (error) {
      if (!(error instanceof RequestError && error.code === 'NotCommitted') || tries === 50) throw error
      await new Promise(resolve => setTimeout(resolve, 200))
    }
  }
}

export const inRound = (s: Session, path: string) => `/rounds/${s.round.round}${path}`

/** Runs an action, and shows its error in `place`. */
export async function attempt(place: Element, action: () => Promise<unknown>): Promise<void> {
  try {
    await action()
  } catch (error) {
    notice(place, 'error', (error as Error).message)
  }
}

export const button = (text: string, onclick: () => unknown) =>
  el('button', { type: 'button', class: 'secondary', onclick }, text)

export function csvButton(who: Identity, path: string, fileName: string): HTMLElement {
  const result = el('div', { class: 'result' })
  const save = () => attempt(result, async () => download(fileName, (await post(who, `${path}?format=csv`)).body))
  return el('div', { class: 'row spaced' }, button('Download as CSV', save), result)
}

export const number = (value: number) => value.toLocaleString('en')

/** A decimal number of the service, with separators. It stays a text, so no digit is lost. */
export const money = (amount: string) => amount.replace(/\B(?=(\d{3})+\.)/g, ',')

export const count = (n: number, thing: string) => `${number(n)} ${thing}${n === 1 ? '' : 's'}`

export const heading = (column: string) => column[0].toUpperCase() + column.slice(1).replaceAll('_', ' ')
