// Which forms New proposal lists. The others still open by their address, and no proposal's page depends on this.
import { forms } from './forms'

// A ledger runs no JavaScript application, and has users of its own.
const NOT_FOR_LEDGERS = [
  'set_js_app',
  'remove_js_app',
  'set_js_runtime_options',
  'set_user',
  'set_user_data',
  'remove_user',
]

const FOR_HARDWARE = /_(snp|tdx|azure_cvm)_/

export const offeredForms = (network: { ledger: boolean; virtual?: boolean }): string[] =>
  Object.keys(forms)
    .filter(name => !(network.ledger && NOT_FOR_LEDGERS.includes(name)))
    .filter(name => !(network.virtual && FOR_HARDWARE.test(name)))
