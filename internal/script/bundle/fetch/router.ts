// Hono builds its router at the first request. On a node, every request is the first, because it starts from the
// snapshot of the loaded modules. So the build wraps Hono's routers, and they are built before that snapshot.
//
// A built router takes no more routes. Therefore a copy is built, and a route that comes later discards the copy.
// No handler runs: a router only stores them.
import type { Route, Router } from './hono'
import { phase } from './phase'
import { ByPrefix } from './prefixes'

// SmartRouter takes the routers from which it chooses. The others take nothing.
type Options = { routers: Router[] }
type RouterClass = new (options?: Options) => Router

type Plan = { routes: Route[]; empty(): Router; built?: Router }

const plans = new WeakMap<Router, Plan>()
const unbuilt = new Set<Router>()

// builtEarly wraps one of Hono's classes. A router with code of the application stays as it is.
export function builtEarly(Base: RouterClass): RouterClass {
  return class Early extends Base {
    constructor(options?: Options) {
      super(options)
      const choices = options?.routers ?? []
      if (phase.isLoading && new.target === Early && choices.every(choice => plans.has(choice))) {
        watch(this, { routes: [], empty: () => new Base({ routers: choices.map(copyOf) }) })
      }
    }
  }
}

function watch(router: Router, plan: Plan): void {
  const { add, match } = router
  plans.set(router, plan)
  router.add = function noting(...route) {
    router.add = add // PatternRouter calls it again for an optional parameter
    try {
      router.add(...route)
    } finally {
      router.add = noting
    }
    plan.routes.push(route)
    plan.built = undefined
    unbuilt.add(router)
  }
  router.match = (method, path) => {
    try {
      if (plan.built) return plan.built.match(method, path)
    } catch {
      // LinearRouter refuses a route only when a request reaches it. SmartRouter can then still choose another.
    }
    unbuilt.delete(router)
    return match.call(router, method, path)
  }
}

function copyOf(router: Router): Router {
  const plan = plans.get(router)!
  const triesEachRoute = router.name === 'LinearRouter' || router.name === 'PatternRouter'
  const copy = triesEachRoute ? new ByPrefix(router.name, plan.empty) : plan.empty()
  for (const route of plan.routes) copy.add(...route)
  return copy
}

function build(router: Router): void {
  const copy = copyOf(router)
  copy.match('ALL', '/')
  plans.get(router)!.built = copy
  router.name = copy.name
  Object.defineProperty(router, 'activeRouter', { value: copy.activeRouter, configurable: true })
}

// synod:db uses the hook too.
const earlierHook = Reflect.get(globalThis, 'synod.beforeSnapshot')

// Nodes after 0.3.0 call this when all modules are evaluated, unless one of them has had an effect.
Reflect.set(globalThis, 'synod.beforeSnapshot', () => {
  earlierHook?.()
  phase.isLoading = false
  for (const router of unbuilt) {
    try {
      build(router)
    } catch {
      // Hono throws this again in each request to the router. The module's other endpoints still work.
    }
  }
})
