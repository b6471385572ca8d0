// Package observer watches a managed ledger from outside, and judges what the product claims about it.
//
// It imports only Go's standard library, so a mistake in the server cannot also be in its judge. It knows the
// product by its documentation: the routes of a ledger and of the management API, webhooks, and the formats of files.
//
// Reading order: observer.go collects the evidence. The three checks are in writes.go and bucket.go (no committed write is lost),
// claims.go (health, alerts and availability), and status.go (the service has returned). retention.go judges when entries go.
// history.go and erasure.go judge the files of nodes, server and stores, which files.go and content.go read.
package observer
