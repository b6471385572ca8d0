// Package state owns the directory in which a user's commands, or a keeper, remember services. It is the trusted
// state: each connection is checked against it, and then advances it.
//
// Invariants: a service is found by its key. Only committed facts enter, and only from a history that has all
// the earlier ones, unless the member accepts a loss. Each key has one file; see package servicefile.
//
// Reading order: dir.go, file.go, seen.go, baseline.go, marks.go, check.go, advance.go, votes.go, witness.go, import.go, migrate.go.
// Only a Witness starts a goroutine.
package state
