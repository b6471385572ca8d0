// Package hint adds advice to errors: how the reader can solve the problem. Commands print
// the hint on a separate line.
//
// Any error type can provide its own hint with a method Hint() string.
//
// The package starts no goroutine and is safe for concurrent use.
package hint
