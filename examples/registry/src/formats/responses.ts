// The JSON that the service sends and the page reads. Hashes are hexadecimal.

/** What members have voted for one issuer. In a pattern, a * at the end matches any text. */
export interface Rule {
  name: string
  subjects: string[]
  contentTypes: string[]
}

export interface Rules {
  /** `vote` is the transaction in which the rule came into force. */
  issuers: (Rule & { issuer: string; vote: string })[]
  algorithms: string[]
  limits: Record<string, number> & { statementBytes: number }
}

/** What the register keeps in memory about a statement. The statement itself is only in the ledger. */
export interface Summary {
  digest: string
  issuer: string
  issuerName: string
  subject: string
  contentType: string
  payloadBytes: number
  /** Time of the node's clock. */
  registeredAt: string
  /** The transaction of the rule that admitted the statement. */
  vote: string
}

export interface Entry extends Summary {
  index: number
  txid: string
  committed: boolean
}

export interface EntryPage {
  total: number
  /** Newest first. */
  entries: Entry[]
  /** The value of `before` for the next page, if there is one. */
  next?: number
}

/** A state of the register that the service has signed. */
export interface Checkpoint {
  size: number
  root: string
  /** COSE receipt in base64. Its claim is the SHA-256 of `checkpointText`. */
  receipt: string
}

/** No statement can begin like this text, so one kind of receipt never passes as the other. */
export const checkpointText = (size: number, root: string) => `registry checkpoint v1\n${size}\n${root}\n`

export interface InclusionProof {
  index: number
  size: number
  path: string[]
}

export interface ConsistencyProof {
  from: number
  to: number
  path: string[]
}
