// Package packtest makes small stand-ins for the parts of an image, for tests that have no time to
// build a kernel. They have the real formats, but no code.
//
// The package starts no goroutine.
package packtest
