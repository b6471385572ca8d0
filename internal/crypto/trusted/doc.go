// Package trusted has the type for the service that a user trusts. A verifier takes an Identity as
// required input, and returns only what that identity has signed.
//
// An Identity has one key, which the user has chosen by a certificate or a fingerprint. Never make
// one from a server's response, a manifest or a ledger: whoever wrote these would choose the key.
// Keys from before a recovery are added only by endorsements that this key has signed, or by successions
// that members have signed. They count only for the transactions that these name.
//
// The package starts no goroutine. Nodes do not link it.
package trusted
