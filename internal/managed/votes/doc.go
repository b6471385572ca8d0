// Package votes tells people of the tasks of package todo: proposals that wait for the votes of members, missing
// signatures, and blocked keepers. It asks the networks themselves, so it also finds proposals that did not pass
// through the portal. When a recovery needs people, it takes from the networks' status, which also exists while
// no node responds.
//
// Invariants:
//
//   - People are told when a proposal is found open, and when it has ended, also across restarts.
//   - A network that does not respond ends no proposal.
//
// Goroutines: [Watcher.Run] asks several networks at once, and waits for them in each round.
//
// Reading order: votes.go, tasks.go, service.go, recovery.go.
package votes
