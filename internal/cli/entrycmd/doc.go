// Package entrycmd has the command synod entry: the flags and outputs around package entries.
//
// Invariant: text from a ledger or a file reaches the terminal only through entries.Escape.
//
// Reading order: entry.go, print.go, history.go, state_file.go, then one file for each command.
package entrycmd
