// Package migratecmd has synod migrate, which prepares the move of a CCF service.
//
// The package starts no goroutine.
package migratecmd
