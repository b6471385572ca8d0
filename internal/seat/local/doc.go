// Package local runs a seat's nodes as processes of this machine, for synod seat run.
//
// Invariant: a binary from the seat's directory runs only as a virtual node. In a TEE, that directory is on the
// host's disk, and a program from there would get the hardware's evidence for allowed code. There, each node runs
// the binary that was installed when this program began, and reads its configuration from memory.
//
// One goroutine waits for each node.
//
// Reading order: machine.go, config.go, sealed.go, code.go, release.go.
package local
