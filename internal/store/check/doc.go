// Package check verifies the integrity of a ledger from its files alone. It replays the
// public tables that verification needs, rebuilds the Merkle tree entry by entry, and
// checks every signature transaction against it. Recovery uses it first. It does not know whose
// ledger it reads: package ledgercheck verifies a ledger's files with a trusted key.
//
// The package needs no key, does not decrypt private data and changes no file. It does not
// check whether a proposal had enough votes; package governance does.
//
// The checks (CCF: python/src/ccf/ledger.py):
//
//   - seqnos are 1, 2, 3, … and views never decrease;
//   - a signature's root equals the root of the tree over all entries before it,
//     and so does the root of the serialised tree in the same transaction;
//   - the root is signed with the key of a node that is in the ledger and not pending,
//     unless only the service has signed, as in the COSE-only mode of CCF 7;
//   - the service's COSE signature is made with the key of the service's certificate
//     at that point, and names this transaction;
//   - the service's status changes only in the allowed order.
//
// An entry is valid when a later signature covers it and verifies. Entries after the last
// valid signature are reported; a recovery removes them. A signature transaction proves the
// entries before it, but nothing covers its own other bytes until the next one.
//
// The signatures of a second identity, such as the ML-DSA identity of CCF 8, are only counted: see [Unchecked].
//
// A [Verifier] belongs to one goroutine. The [Check] values that it returns are independent
// of it. The package starts no goroutine.
//
// Reading order: decode.go, verifier.go, state.go, signature.go, position.go, part.go,
// backward.go, leaves.go, unchecked.go, accept.go.
package check
