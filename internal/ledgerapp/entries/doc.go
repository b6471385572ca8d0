// Package entries is the client of a ledger (package ledgerapp). It appends, verifies, imports and exports
// entries, notarizes files, and manages users. It prints nothing; package entrycmd has its commands.
//
// Invariants:
//   - Only the caller's certificates are trusted, never one from a receipt or an export.
//   - An import keeps no state on this machine. The ledger counts the entries of each source.
//   - Memory does not grow with the length of a file, or of a list of entries.
//
// Goroutines: those of inParallel, which waits for them, and one that reads the pipe of Follow.
//
// Reading order: ledger.go, verifier.go, append.go; import.go and the files import_*.go; export.go and the files
// export_*.go; verify.go, verify_complete.go; notary.go, salt.go; users.go.
package entries
