// Package statuscmd is the command synod status: how a service is (health.go, outlook.go), and what waits
// for the user (tasks.go, records.go). It writes nothing to the service, and opens no private key.
//
// Invariant: a check that fails leaves a line in the report, and the other checks still run.
package statuscmd
