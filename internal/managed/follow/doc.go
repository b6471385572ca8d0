// Package follow reads a growing ledger into an index: each entry once, in order, and without a gap.
// Packages decisions and browse use it. Each stores its own position, together with what it has read.
//
// The package verifies nothing, and starts no goroutine.
package follow
