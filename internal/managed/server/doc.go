// Package server runs a managed service as one process: it opens the store, the API, the
// portal, the provisioning of networks and telemetry, connects them, and serves them on one
// address. It also checks whether a server can run on this machine.
//
// Flags, printed results and exit codes are in package cli.
//
// Goroutines: one for each part of a running server; all end with the context of Run.
//
// Reading order: config.go (the configuration file), server.go and reserve.go (the data directory), run.go
// (the parts and their connections), observe.go (logs and metrics), check.go, personal.go (a member's portal without a server).
package server
