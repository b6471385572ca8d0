// Each request is one transaction of a random history. The model lives in the reused interpreter.
import { History } from './history'

let history: History | undefined

export function advance(request: { body: { json(): number } }) {
  const seed = request.body.json()
  if (history?.seed !== seed) history = new History(seed)
  try {
    for (let i = 0; i < 10; i++) history.act()
    return { body: {} }
  } catch (error) {
    return { body: { difference: `${error}\n${(error as Error).stack}` } }
  }
}
