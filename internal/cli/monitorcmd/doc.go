// Package monitorcmd has synod monitor, with which a member remembers a service's history outside
// the service.
//
// Package client decides whom to trust, and whether a root extends the last one. This package asks
// it at intervals, compares the rules with those of the last poll, and keeps what it finds.
//
// Invariants:
//
//   - An alert is on disk before the state that would hide its cause. Only accept removes it.
//   - While there is an alert, the monitor does not touch the member's anchor.
//   - A poll costs the same at any rate of transactions: one root, and proofs of logarithmic size.
//   - The URL of the webhook is in no output, and in no file of the directory.
//
// Goroutines: a monitor that keeps running has one for its metrics, and one for its webhook.
//
// Reading order: monitor.go, directory.go, alert.go, poll.go, changes.go, accept.go, compare.go.
package monitorcmd
