// What the package exports on every platform, besides connect.
export type { Content } from './bytes.js'
export type { Call, CallOptions, Result } from './call.js'
export type { ConnectOptions } from './connect.js'
export { type CoseHeaders, coseSigner, type Signer } from './cose.js'
export {
  CommitError,
  ConnectionError,
  EvidenceError,
  HistoryError,
  IdentityError,
  ReceiptError,
  type ReceiptFault,
  RequestError,
  type Stage,
  SynodError,
} from './errors.js'
export type { FeedEvent, FollowOptions } from './feed.js'
export type { Logger } from './log.js'
export type { Params } from './query.js'
export { type Receipt, type ReceiptOptions, verifyCoseReceipt } from './receipt.js'
export { type JsonReceiptOptions, verifyJsonReceipt } from './receipt-json.js'
export { verifyReceipt } from './receipt-saved.js'
export { type Fork, type SignedRoot, verifyConsistency, verifyFork, verifyRoot } from './root.js'
export type { Service } from './service.js'
export type { Trust, TrustFile } from './signature.js'
export type { State, StateStore } from './state.js'
export type { TrustFileOptions } from './trust-file.js'
export { fingerprint } from './x509.js'
