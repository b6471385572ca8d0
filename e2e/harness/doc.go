// Package harness runs the real binaries for all end-to-end tests. It needs the binaries that
// make build leaves in bin.
//
// Whatever a test starts here ends with that test, and shows its log if the test has failed. A helper
// that cannot do its work ends the test, so it must be called from the test's own goroutine.
//
// Reading order: run.go (commands, and scripts for Chromium), process.go (programs in the background),
// then the three ways to get a service: sandbox.go, server.go (the managed service) and node.go (single
// nodes). page.go runs the commands of a page of the docs, token.go issues tokens, and s3.go starts an S3 server.
// machine_linux.go gives a test several machines, each with its own network and files. receipts.go compares a
// service with the files from which it was recovered, and release.go builds earlier releases.
//
// Waiting for a condition, ports and paths in the repository are in internal/lab/testkit, because unit
// tests need them too.
package harness
