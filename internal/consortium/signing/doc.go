// Package signing decides what a member signs for trust files, and makes these files.
//
// Verifiers believe a majority of the members (see package succession). That is safe only if no member signs
// two histories that contradict each other, or a set of members on the service's word. So each member keeps
// a Record of each service, and the functions here compare the service with it.
//
// Invariants:
//
//   - Nothing here does I/O or has a private key, so it also runs as WebAssembly. A function that lacks a
//     response returns ErrNeed. The caller gets the paths in the Gatherer's Need from one node, over a
//     connection that Input.Service authenticates, and calls the function again.
//   - The caller saves Output.Records before it signs Output.Statements, and lets no other process use the
//     records in between. Package records does all this with files.
//   - The member says which service a recovery continues. The service never does.
//
// Reading order: record.go, moment.go, decision.go, loss.go, recovery.go, judge.go, differences.go, review.go, succeed.go, previous.go,
// members.go, vote.go, change.go, firmware.go, awaited.go, file.go, status.go.
package signing
