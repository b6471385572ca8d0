// Package idempotency keeps the records of writes that had the header Idempotency-Key, so that a
// repeated write runs once.
//
// A record is a row of a private table. The handler's own transaction writes it, so it is
// replicated, committed, undone and recovered together with the write. A write touches no other
// row of the table: two writes conflict only if they have the same key. The primary removes old
// records in separate transactions, and notes how far it has forgotten.
//
// The package starts no goroutine and has no state.
//
// Reading order: key.go, record.go, forget.go, erase.go.
package idempotency
