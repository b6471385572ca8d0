// Package attestcmd has synod attest and synod identity. It fetches evidence from a node (fetch.go)
// or reads it from files; package evidence verifies it. audit.go prints the report of package audit.
//
// The package starts no goroutine.
package attestcmd
