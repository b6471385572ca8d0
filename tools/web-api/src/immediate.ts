// setImmediate is Node.js's, but packages need it to divide long work. It needs no clock: it is a microtask here.
import { install } from './lib/install'

const waiting = new Set<object>()

function setImmediate(callback: (...values: unknown[]) => void, ...values: unknown[]): object {
  const handle = {}
  waiting.add(handle)
  void Promise.resolve().then(() => waiting.delete(handle) && callback(...values))
  return handle
}

install({ setImmediate, clearImmediate: (handle: object) => void waiting.delete(handle) })
