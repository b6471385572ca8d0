// Package recoverycmd has synod recovery, the members' part of a disaster recovery. approve.go has the
// command that does all of it. The other commands take one step each, after the check in check.go.
//
// The package starts no goroutine.
package recoverycmd
