// Package linearize records the requests and responses of a key-value service's clients, and
// checks that they are linearizable. This means that each operation could have happened at
// one moment between its request and its response. Only tests use the package: the simulation
// and the chaos test. The checker is porcupine.
//
// The package starts no goroutine of its own. The checker ends all goroutines that it
// starts.
package linearize
