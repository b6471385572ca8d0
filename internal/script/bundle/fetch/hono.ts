// The part of Hono's interface for routers that is used here.
export type Route = [method: string, path: string, handler: unknown]

export type Router = {
  name: string
  activeRouter?: Router
  add(...route: Route): void
  match(method: string, path: string): [handlers: unknown[], ...rest: unknown[]]
}
