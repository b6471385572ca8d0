// Package seatfiles reads the files that the key seat of a machine's values names. The init and the commands that
// prepare its disk share it, so a disk that a command has accepted boots.
//
// Invariant: no file but the host's key may have a private key, because the others reach the node or the ledger.
//
// The package does no I/O and starts no goroutine.
package seatfiles
