// Package ctxtime has waits and reads that end with a context, and the common times of periodic tasks.
//
// The package starts no goroutine.
package ctxtime
