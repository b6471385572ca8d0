// Package fakeledger is a service in memory, for the tests of clients. It has a real Merkle tree, real
// signatures and virtual evidence, and serves the routes that clients verify with. A test can copy it,
// fork it, and change its responses, which a real node would not allow.
//
// It is in no release, and panics if it cannot make a key or a signature. It starts no goroutine.
//
// Reading order: identity.go, ledger.go, members.go, http.go.
package fakeledger
