import { install } from './lib/install'

install({ self: globalThis, global: globalThis })
