// Package candidate has the steps that a person and a keeper both take in a recovery. A candidate is a
// service that claims to continue a lost one, with a new key that no succession proves yet.
//
// Invariant: a vote and a share each need an Approval of package recovery.
//
// The package prints nothing, saves nothing and starts no goroutine.
//
// Reading order: reach.go, opening.go, proposals.go, dead.go, repeat.go, share.go, waiting.go, signed.go.
package candidate
