// Package govcmd has the governance commands: synod member, user, jwt and proposal.
//
// The package starts no goroutine.
package govcmd
