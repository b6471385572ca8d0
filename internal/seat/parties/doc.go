// Package parties describes a new service with seats by its founders' party files. A party file has the public keys
// of one organisation's member and host. Each party makes the same charter from these files, and the first host
// starts the service from them.
//
// The package starts no goroutine.
//
// Reading order: party.go, founding.go.
package parties
