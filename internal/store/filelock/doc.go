// Package filelock keeps two of a user's processes from changing the same files. The operating system
// releases a lock when its process ends, so a crash leaves nothing to clean up.
//
// The package starts no goroutine.
package filelock
