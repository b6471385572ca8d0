// Package contexts stores a user's contexts: for each service, its address and the paths of the files
// with which the user trusts it and signs for it. Package command decides when a context applies.
//
// Invariants: the file has no secret and no relative path, and its place does not depend on the working directory.
//
// The package starts no goroutine.
package contexts
