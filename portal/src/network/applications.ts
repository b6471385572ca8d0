// The applications with which a network can start.
import type { NewNetwork } from '../intents'

export const applications: { value: NewNetwork['app']; name: string; text: string }[] = [
  { value: 'ledger', name: 'Ledger', text: 'Append entries and prove them, without code' },
  { value: 'shared-risk', name: 'Shared risk', text: 'Banks pool private data, and see only aggregates' },
  { value: 'four-eyes', name: 'Four eyes', text: 'Several organisations approve changes to another system' },
  { value: 'registry', name: 'Registry', text: 'A public register of signed statements' },
  { value: 'key-broker', name: 'Key broker', text: 'Keys go only to approved code' },
  { value: 'sample', name: 'Sample', text: 'Keeps a few accounts' },
  { value: 'customImage', name: 'None yet', text: 'Members deploy one later, by vote' },
]
