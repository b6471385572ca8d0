// Tests have no DOM, so effects do not run. This file replaces ui/derived.ts for a component that derives one value.
import type { ReactNode } from 'react'
import { renderToStaticMarkup } from 'react-dom/server'
import type { Derived } from '../ui/derived'

let compute: () => Promise<unknown>
let result: Derived<unknown> = {}

export function useDerived(given: typeof compute): Derived<unknown> {
  compute = given
  return result
}

// renderDerived returns the markup once the value is computed.
export async function renderDerived(element: ReactNode): Promise<string> {
  result = {}
  renderToStaticMarkup(element)
  result = await compute().then(
    value => ({ value }),
    error => ({ error }),
  )
  return renderToStaticMarkup(element)
}
