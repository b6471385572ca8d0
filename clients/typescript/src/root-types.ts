// The JSON of signed roots and forks. Errors carry them, so this file imports nothing.

/** The service's signature over all transactions before `transaction_id`. Every client of Synod reads its JSON. */
export interface SignedRoot {
  version: 1
  transaction_id: string
  /** Hex. */
  root: string
  /** Base64 of a COSE_Sign1 message. */
  signature: string
}

/** Two roots that cannot both be true, with the proof of that. */
export interface Fork {
  version: 1
  older: SignedRoot
  newer: SignedRoot
  proof: string[]
}
