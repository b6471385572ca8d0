// Small elements that several parts of the page use.
import { el, fill, notice } from 'kit/web'

/** A text that an issuer or a member has written. */
export const foreign = (text: string) => el('bdi', {}, text)

export const button = (text: string, onclick: () => unknown) =>
  el('button', { type: 'button', class: 'secondary', onclick }, text)

export const time = (iso: string) => el('time', { datetime: iso }, `${iso.slice(0, 16).replace('T', ' ')} UTC`)

export const entries = (count: number) => (count === 1 ? '1 entry' : `${count} entries`)

export const facts = (pairs: Record<string, Node | string>) =>
  el('dl', {}, ...Object.entries(pairs).flatMap(([name, value]) => [el('dt', {}, name), el('dd', {}, value)]))

export function message(kind: 'ok' | 'error' | 'info', text: string): HTMLElement {
  const box = el('div')
  notice(box, kind, text)
  return box
}

export const reason = (error: unknown) => (error instanceof Error ? error.message : String(error))

/** Returns a function that fills `parent` with what `build` returns, or with its error. The newest call wins. */
export function view<A extends unknown[]>(parent: Element, build: (...args: A) => Promise<Node[]>) {
  let newest = 0
  return async (...args: A): Promise<void> => {
    const mine = ++newest
    const children = await build(...args).catch(error => [message('error', reason(error))])
    if (mine === newest) fill(parent, ...children)
  }
}
