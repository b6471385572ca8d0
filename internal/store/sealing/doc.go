// Package sealing stores a service's ledger secrets and its private key on a node's disk,
// encrypted with a key of the node's platform. With them the service can resume without
// recovery shares, if members allow it (see package node).
//
// The directory has two types of files. service.sealed.json is specific to Synod and has
// everything that a service needs to resume. <seqno>.sealed.json is CCF's format, with one
// ledger secret in each file. These files replace recovery shares in a recovery that
// members vote on (CCF: src/node/local_sealing.h).
//
// The package does not decide whether the secrets may be used. A Service records for which
// state it was sealed, and Fits compares that with a ledger.
//
// Invariants: secrets never appear in plain text on disk or in an error. After a crash a
// file is complete or missing, never partial. The encryption also authenticates the header
// of a file.
//
// The package starts no goroutine. A Dir belongs to one goroutine at a time. Reading order:
// dir.go, service.go, secret.go, fits.go. docs/reference/formats/sealed.md describes the files byte
// by byte.
package sealing
