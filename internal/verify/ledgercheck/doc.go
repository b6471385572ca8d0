// Package ledgercheck is the one verification of a ledger's files. Commands, backups and the portal use it.
//
// [Verify] takes the keys that the user trusts, and returns only what one of them has signed. [Inspect] is the only
// way without a key. It shows that the files are consistent, and not whose they are: anybody can write a
// consistent ledger with a key of their own. Never call its result "verified".
//
// Package check has the rules for each entry. This package adds those for the whole:
//
//   - the files follow one another, without a gap or an overlap;
//   - the trusted key has made the last signature, and no other identity follows it. That signature covers all
//     earlier entries, also those from before a recovery;
//   - the entries after that signature are unsigned. They are counted separately, and no committed file has one;
//   - pruned files lack only entries below a signed horizon, and none that the service keeps.
//
// The package changes no file. A call starts at most GOMAXPROCS goroutines, which end before it returns.
// Nodes do not link it.
//
// Reading order: verify.go, report.go, read.go, cose.go, files.go, workers.go, visit.go, part.go, checkpoint.go, save.go,
// pruned.go, kept.go, earlier.go.
package ledgercheck
