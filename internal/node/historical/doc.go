// Package historical reads past transactions from the ledger. It decrypts and verifies them,
// and returns them with a proof that the present service certificate can verify. It alone knows pruned files.
//
// It only reads. Package feed builds feeds on it, and package roots signed roots and consistency proofs.
// Package host gives handlers access to all three.
//
// An entry is accepted only if
//
//   - its view is the one that consensus has for its sequence number,
//   - it can be decrypted with the ledger secret for its number, and its tag and commit
//     evidence are right,
//   - it is covered by the next signature transaction, whose own tag and Merkle tree are
//     verified too, and
//   - on hardware, the Merkle tree in the node's memory covers that signature.
//
// So a host that changes ledger files can cause errors, but no wrong responses. If the node does
// not have an old ledger secret, the package finds it in the ledger, where each secret is
// encrypted with its successor.
//
// Invariants: all requests together, with data being fetched and past states of maps, use
// less memory than the soft limit; otherwise a request is refused. A state never changes once
// it exists, and requests share it.
//
// Goroutines: History.Run starts the workers that fetch and build states, and one that reads
// the whole ledger for followers. All other functions run on the caller's goroutine and are safe
// for concurrent use.
//
// Reading order: history.go, request.go, fetch.go, signature.go, signature_cache.go, confirm.go, proven.go, secret.go,
// state.go, proof.go, later.go, service.go; file_error.go; writes.go, scan.go, follow.go and prepare.go for indexes;
// at.go, checkpoint.go; cover.go, source.go and missing.go for feeds; verify_file.go for the scrubber;
// horizon.go, kept.go, at_snapshot.go, follow_horizon.go and kept_count.go for a service with a horizon.
package historical
