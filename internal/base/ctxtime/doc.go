// Package ctxtime has waits and reads that end with a context.
//
// The package starts no goroutine.
package ctxtime
