import { lazy } from 'react'

// lazyPage loads a named export when it is first rendered.
export const lazyPage = <K extends string>(load: () => Promise<Record<K, React.ComponentType<never>>>, name: K) =>
  lazy(async () => ({ default: (await load())[name] as React.ComponentType<Record<string, unknown>> }))
