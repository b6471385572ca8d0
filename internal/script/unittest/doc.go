// Package unittest runs an application's own unit tests: JavaScript or TypeScript files
// that use describe, test and expect. It uses the real engine and a real key-value store in
// this process, but no service.
//
// So there is no consensus, no ledger and no TLS. A test sets the caller of each request,
// and only the type of its credentials is compared with an endpoint's policies.
//
// Each test has its own store. Calls of the application use its endpoints and policies,
// each in its own transaction. ccf.kv in a test sees the committed writes.
//
// Load uses the same parts to check that a bundle's modules load, and Describe to learn its tables and jobs.
//
// Reading order: run.go, service.go, harness.js, load.go, probe.js, routes.go, describe.go.
package unittest
