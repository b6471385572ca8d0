import './exception'
import { defineEventAttribute, Event, EventTarget } from 'event-target-shim'
import { install } from './lib/install'

class CustomEvent extends Event {
  readonly detail: unknown

  constructor(type: string, init: CustomEventInit = {}) {
    super(type, init)
    this.detail = init.detail ?? null
  }
}

const reasons = new WeakMap<AbortSignal, unknown>()

function abort(
  signal: AbortSignal,
  reason: unknown = new DOMException('This operation was aborted', 'AbortError'),
): void {
  if (signal.aborted) return
  reasons.set(signal, reason)
  signal.dispatchEvent(new Event('abort'))
}

// AbortSignal has no timeout, since a request has no timers.
class AbortSignal extends EventTarget {
  get aborted(): boolean {
    return reasons.has(this)
  }

  get reason(): unknown {
    return reasons.get(this)
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason
  }

  static abort(reason?: unknown): AbortSignal {
    const signal = new AbortSignal()
    abort(signal, reason)
    return signal
  }

  static any(sources: Iterable<AbortSignal>): AbortSignal {
    const signal = new AbortSignal()
    for (const source of sources) {
      if (source.aborted) abort(signal, source.reason)
      source.addEventListener('abort', () => abort(signal, source.reason))
    }
    return signal
  }
}
defineEventAttribute(AbortSignal.prototype, 'abort')

class AbortController {
  readonly signal = new AbortSignal()

  abort(reason?: unknown): void {
    abort(this.signal, reason)
  }
}

install({ Event, EventTarget, CustomEvent, AbortSignal, AbortController })
