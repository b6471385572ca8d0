// Package governance replays the governance of a service from its ledger. It verifies every
// signed request of a member, and runs it again on the state before it. Every write to a
// governance table must equal the result of such a run, or be one that nodes make by
// themselves. `synod ledger verify --governance` runs it after the check of integrity.
//
// The package does not check application data or decrypt private data. Package check
// verifies the integrity of the entries in the same pass.
//
// How it works. The public governance tables are rebuilt in a kv.Store. For a transaction
// with a signed request, the handlers of package gov run on the state before it. Their
// writes are compared with the ledger's, row by row. Then the ledger's rows are installed,
// whether they match or not. Some rows can only be made by a node: shares, encrypted
// secrets, certificates, endorsements. These are taken from the ledger after a check of
// their form and, for certificates and endorsements, of their signature.
//
// Each request with different results runs a second time, with another clock and other
// random numbers. If the two runs differ from each other, the request is reported as one
// that cannot be re-executed.
//
// The package starts no goroutine of its own. A replay belongs to one goroutine.
//
// Reading order: report.go, directory.go, replay.go, saved.go, transaction.go, request.go,
// proposal.go, ack.go, effects.go, framework.go, create.go, node.go, ccf7.go, list.go, horizon.go, who_can_read.go.
package governance
