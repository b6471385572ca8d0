// Package release describes the versions of the node binary that a managed network may run.
//
// A [Release] names a binary or an image. Its [Code] is what its nodes prove by attestation, and what the
// join policy must allow. A [Store] keeps a copy of each binary on this machine.
//
// Invariant: the binary of a release never changes.
//
// Reading order: release.go, code.go, store.go, version.go.
package release
