// Package seats tests docs/operate/seats.md on the real binaries: three hosts, each in a network namespace of
// its own, and each with only its own files.
//
// Reading order: guide_test.go (the life of the guide's service), faults_test.go (the second day), world_test.go
// (machines and network), service_test.go (what the tests ask and write).
package seats
