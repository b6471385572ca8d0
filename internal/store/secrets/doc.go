// Package secrets manages ledger secrets, the keys that encrypt private data. It has the
// chain of these keys, the commit evidence that is derived from them, their encryption for
// nodes, and the shares for recovery members. It also restores older secrets in a recovery
// (CCF: src/node/ledger_secret.h, src/node/share_manager.h, src/crypto/sharing.cpp).
//
// The package stores nothing, reads no table, and does not decide which members get a
// share.
//
// Invariants: secrets and shares are never printed. Their raw bytes leave the package only
// through Bytes and the encryption functions. The secret of an entry is the one with the
// greatest first seqno at or below the entry. A wrapping key encrypts one secret only,
// because its initialisation vector is always zero.
//
// The package starts no goroutine. Chain and Secret are safe for concurrent use. Reading
// order: secret.go, evidence.go, chain.go, share.go, mark.go, former.go, wrap.go, restore.go.
package secrets
