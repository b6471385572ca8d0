// What the parts of the wizard edit.
import * as api from '../../api/portal'
import type { NewNetwork } from '../../intents'

export const fresh: NewNetwork = {
  subscription: api.SUBSCRIPTION,
  group: 'default',
  name: '',
  location: 'local',
  nodeCount: 3,
  zones: [],
  app: 'sample',
  ledgerType: 'Private',
  constitution: '',
  members: [],
  afterReboot: 'People', // as on the command line
  backupTarget: '',
  backupEvery: '24h',
  deleteProtection: false,
}

export type Member = NewNetwork['members'][number]

export interface Part {
  n: NewNetwork
  set: (p: Partial<NewNetwork>) => void
}

// codeMissing returns what a founder on hardware still has to choose, or ''.
export const codeMissing = (n: NewNetwork, virtual?: boolean): string =>
  virtual === false && !n.policy && !n.allowUncheckedCode ? 'Choose a policy file with the code that nodes may run' : ''
