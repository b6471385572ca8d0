// Package upgrade tests both ways to this release with real processes: a rolling upgrade from the last release, and
// a recovery from the files of an older one. make upgrade runs all tests, and those for seats in e2e/seats. CI runs
// only promised_test.go, which needs no old binary.
//
// Reading order: managed_test.go (a managed network), own_test.go (refused nodes without a server), promised_test.go
// (the recorded files of such nodes), then scripts_test.go with the scripts nodes (there and back), founders
// (charters across releases) and keepers (members, keepers and a user of two releases). The script build builds a release.
package upgrade
