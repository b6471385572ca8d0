// Package entries is the client of a ledger (package ledgerapp). It appends and verifies entries, and
// imports and exports them as JSON Lines. It prints nothing; package entrycmd has its commands.
//
// Invariants:
//   - Only the caller's certificates are trusted, never one from a receipt or an export.
//   - An import keeps no state on this machine. The ledger counts the entries of each source.
//   - Memory does not grow with the length of a file or a list.
//
// Goroutines: only those of inParallel, which waits for them.
//
// Reading order: ledger.go, verifier.go, append.go, lines.go, import.go, export.go, verify.go.
package entries
