// Package upgrades lists the required steps of the release notes that a program can see, and finds those
// that a service still needs. The managed server finds its own, in managed/server.
//
// It prevents oversights and is no defence: nodes state their own versions and tables.
//
// Invariant: a check that fails is an error, and the other checks still run.
//
// Reading order: steps.go, service.go, application.go.
package upgrades
