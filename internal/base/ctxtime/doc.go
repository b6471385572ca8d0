// Package ctxtime has waits that end with a context.
//
// The package starts no goroutine.
package ctxtime
