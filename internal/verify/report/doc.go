// Package report describes the result of a check, step by step. `synod receipt verify -o
// json`, `synod ledger verify -o json` and the portal's verifier show it. The checks
// themselves are in packages receipt and store/check.
//
// The result depends only on the given bytes and files, not on the clock or the network.
// The package is safe for concurrent use.
//
// Reading order: receipt.go, proof.go, ledger.go, entry.go.
package report
