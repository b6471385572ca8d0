// Package managedcmd has the commands that call the management API: synod network, operation,
// backup, upgrade, logs, portal, identity history and server tokens. control.go has their
// connection; each other file is named after its command.
//
// The package starts no goroutine.
package managedcmd
