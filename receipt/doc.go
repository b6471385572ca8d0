// Package receipt reads, makes and verifies receipts. A receipt proves that a transaction
// is in the ledger of a service. Verification works offline and needs only the service's
// certificate.
//
// A receipt has two formats, with the same proof: JSON ([Parse]), signed by a node whose
// certificate the service endorsed, and COSE ([ParseCOSE]), signed by the service itself.
// Both formats are identical to CCF's (CCF: include/ccf/receipt.h,
// python/src/ccf/receipt.py, python/src/ccf/cose.py).
//
// A [SignedRoot] stands for the whole ledger up to one signature. [Consistent] checks that one
// root extends another, and a [Fork] proves that it does not.
//
// The package sends no requests and does not read the clock. It ignores the validity dates
// of certificates, because a receipt stays valid after they expire.
//
// Invariants: a valid receipt was signed by the trusted service, or by an identity that it
// endorses, over a Merkle root that covers the transaction. An endorsed identity counts only
// for transactions of its epoch, if the endorsement names one. Parsing is strict: it accepts
// only known fields, each once, with lower-case hex and canonical base64 and PEM. So any
// changed bit makes a receipt invalid. Only the text encoding can vary, because editors
// save JSON in different encodings.
//
// The package starts no goroutine. A parsed receipt is safe for concurrent use.
//
// Reading order: receipt.go, json.go, verify.go, chain.go, cose.go, root.go, consistency.go.
package receipt
