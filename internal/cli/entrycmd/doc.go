// Package entrycmd has the command synod entry: the client of a ledger (package ledgerapp).
//
// Invariants:
//   - Only the certificates of --service-cert are trusted, never one from a receipt or an export.
//   - An import keeps no state on this machine. The ledger counts the entries of each source.
//   - Memory does not grow with the length of a file or a list.
//   - Text from a ledger or a file reaches the terminal only through print.go.
//
// Reading order: entry.go, ledger.go, verifier.go, lines.go, then one file for each command.
package entrycmd
