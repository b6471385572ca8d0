// Package versioncmd has synod version, which also verifies a downloaded release.
//
// The package starts no goroutine.
package versioncmd
