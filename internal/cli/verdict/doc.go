// Package verdict has the options and the result of verifying a ledger's files. synod ledger verify, ledger download and
// backup verify share it, so that "verified" means the same in each: signed by a trusted key, up to a named transaction.
//
// The package starts no goroutine.
//
// Reading order: check.go, checkpoint.go, print.go, seen.go, governance.go.
package verdict
