// Package monitor remembers a service's history outside the service. A host that rolls a service back,
// or runs two copies of it, can be noticed only by somebody who has kept an earlier signed root.
//
// Package client decides whom to trust, and whether a root extends the last one. This package asks
// it at intervals, compares the rules with those of the last poll, and keeps what it finds.
//
// Invariants:
//
//   - An alert is on disk before the state that would hide its cause. Only AcceptAlerts removes it, or, for an
//     unsigned key and the outage before it, the members' succession. For a keeper, an outage's alert
//     also ends with the outage.
//   - While there is an alert, the monitor does not touch the member's anchor.
//   - A poll costs the same at any rate of transactions: one root, and proofs of logarithmic size.
//
// A Margin watches for missing nodes. Its alerts end by themselves, and hold nothing back.
//
// The package prints nothing. Its only goroutines look for the primary, and end within the check.
// Package monitorcmd has its commands.
//
// Reading order: poll.go, directory.go, alert.go, service.go, succession.go, changes.go, secrecy.go, accept.go, compare.go,
// and for a keeper, keeper.go and votes.go. Then margin.go and primary.go.
package monitor
