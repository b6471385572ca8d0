// Package wire has what the ledger application and its clients share: the bodies of its API, its
// limits, the claim with which a receipt proves an entry, the lines of an export, and the first settings of a ledger.
//
// It has no state, and links no code of a node.
//
// Reading order: entry.go, pack.go, receipt.go, metadata.go, hidden.go, record.go, notary.go, user.go, setup.go.
package wire
