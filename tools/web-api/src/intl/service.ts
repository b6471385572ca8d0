// The constructors of Intl. Packages often make a formatter that they never use. So a constructor throws only for
// invalid arguments, and it is the methods that refuse what a node lacks.
import { replace } from '../lib/replace'
import { optionsOf, tagsOf } from './arguments'

export interface Service {
  name: string
  methods: string[]
  // make returns the methods that work with these arguments, or else the words for what is lacking.
  make(locales: unknown, options: unknown): object | string
  supports(locale: string): boolean
  refuse(what: string): never
}

type Method = (...values: unknown[]) => unknown

// These are older than classes. They need no `new`, and this method of theirs needs no `this`.
const boundMethods: Record<string, string | undefined> = {
  Collator: 'compare',
  DateTimeFormat: 'format',
  NumberFormat: 'format',
}

export function constructorOf({ name, methods, make, supports, refuse }: Service): unknown {
  const made = new WeakMap<object, object | string>()

  function Constructor(this: object, locales?: unknown, options?: unknown): object {
    if (!new.target && !boundMethods[name]) throw new TypeError(`Intl.${name} needs new`)
    const instance = new.target ? this : Object.create(Constructor.prototype)
    made.set(instance, make(locales, options))
    return instance
  }

  function methodOf(instance: object, method: string): Method {
    const working = made.get(instance)
    if (working === undefined) throw new TypeError(`${method} needs an Intl.${name} as this`)
    if (typeof working === 'string') return () => refuse(working)
    return (working as Record<string, Method>)[method] ?? (() => refuse(method))
  }

  function supportedLocalesOf(locales: unknown, options: unknown): string[] {
    optionsOf(options)
    return tagsOf(locales).map(tag => (supports(tag) ? tag : refuse(tag)))
  }

  for (const method of ['resolvedOptions', ...methods]) {
    function get(this: object): Method {
      return methodOf(this, method)
    }
    function call(this: object, ...values: unknown[]): unknown {
      return methodOf(this, method)(...values)
    }
    const property = method === boundMethods[name] ? { get } : { value: call, writable: true }
    Object.defineProperty(Constructor.prototype, method, { ...property, configurable: true })
  }
  Object.defineProperty(Constructor.prototype, Symbol.toStringTag, { value: `Intl.${name}`, configurable: true })
  replace(Constructor, { name, supportedLocalesOf })
  return Constructor
}
