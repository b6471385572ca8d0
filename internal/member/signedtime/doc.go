// Package signedtime finds the time of a transaction, and the last transaction before a time. Only signatures have
// a time, so it reads theirs from COSE receipts.
//
// It believes the node, as the preview of a proposal does. It starts no goroutine.
package signedtime
