import { install } from './lib/install'

function queueMicrotask(callback: () => void): void {
  if (typeof callback !== 'function') throw new TypeError('queueMicrotask needs a function')
  void Promise.resolve().then(() => callback())
}

install({ queueMicrotask })
