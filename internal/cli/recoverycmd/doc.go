// Package recoverycmd has synod recovery, the members' part of a disaster recovery. check.go
// verifies the recovering service before a member votes for it or sends it a share.
//
// The package starts no goroutine.
package recoverycmd
