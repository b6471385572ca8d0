// Package audit shows a service to an outsider: its identities, the code that runs, and the
// proposals and votes that introduced it. `synod identity audit` and the portal's verifier use it.
//
// Collect makes a Record of what one node serves without authentication. The caller makes the
// connection. Check turns a Record into a Report, and depends only on its input and the time.
//
// Signatures prove the endorsements of earlier identities, evidence, receipts, and what a key
// has voted. All else is the service's word, and that of whoever passed the Record on: a receipt covers
// a whole ledger entry, which nodes do not give to outsiders.
// All input is untrusted and limited in size, and the texts of a Report are printable.
//
// The package starts no goroutine and is safe for concurrent use.
//
// Reading order: record.go, history.go, report.go, identities.go, code.go, vote.go, who_can_read.go.
package audit
