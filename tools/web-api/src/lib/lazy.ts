type Target<T> = { real(): T }

const forwarding: ProxyHandler<Target<object>> = {
  get: (target, key) => Reflect.get(target.real(), key),
  set: (target, key, value) => Reflect.set(target.real(), key, value),
  has: (target, key) => Reflect.has(target.real(), key),
  ownKeys: target => Reflect.ownKeys(target.real()),
  defineProperty: (target, key, property) => Reflect.defineProperty(target.real(), key, property),
  deleteProperty: (target, key) => Reflect.deleteProperty(target.real(), key),
  getOwnPropertyDescriptor: (target, key) => Reflect.getOwnPropertyDescriptor(target.real(), key),
  getPrototypeOf: target => Reflect.getPrototypeOf(target.real()),
}

// lazy returns a proxy for the object that real returns. Passing the proxy around does not call real.
export const lazy = <T extends object>(real: () => T): T => new Proxy({ real }, forwarding) as T
