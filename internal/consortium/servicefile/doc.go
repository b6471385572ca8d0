// Package servicefile is the format of the file in which a member's device remembers one key of a service.
// The command line stores it, the portal exports it, and both import it. The package reads no disk and asks no node.
//
// Invariant: what another file adds takes no ban, removal, vote or seen transaction away.
//
// Reading order: file.go, transactions.go, import.go.
package servicefile
