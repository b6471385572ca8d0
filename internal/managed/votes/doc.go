// Package votes tells people of proposals that wait for the votes of members. It asks the networks
// themselves, so it also finds proposals that did not pass through the portal. It also tells them of
// recoveries that wait for members, which it takes from the networks' status.
//
// Invariants:
//
//   - People are told when a proposal is found open, and when it has ended, also across restarts.
//   - A network that does not respond ends no proposal.
//
// Goroutines: [Watcher.Run] asks several networks at once, and waits for them in each round.
//
// Reading order: votes.go, service.go, recovery.go.
package votes
