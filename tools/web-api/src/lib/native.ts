// The engine has a DOMException of its own, which a node hides, but which its atob throws.
import { install } from './install'

try {
  globalThis.atob?.('!')
} catch (e) {
  if ((e as Error).name === 'InvalidCharacterError') install({ DOMException: (e as Error).constructor })
}
