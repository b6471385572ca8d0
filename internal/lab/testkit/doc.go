// Package testkit has the few helpers that tests of all packages share: ending a test at an error,
// waiting for a condition, and finding a file of the repository.
//
// Only tests use it. It imports only the standard library, so that it can cause no import cycle.
// Helpers that run the real binaries are in e2e/harness.
package testkit
