// Package majority decides whether signed votes explain the changes of a service's rules: its constitution,
// members, join policy and application. A majority can read everything anyway, so a member only has to guard
// against a service that invents, replays or exchanges a vote. A keeper asks a Judge at each poll, and a
// member's command after a change. Both ask only an open service, never a recovering node.
//
// Invariants:
//
//   - A proposal's ID is the hash of a root and of its proposer's signature. With that root, a ballot binds the text.
//   - Each proposal counts once: its root must be later than all earlier writes to proposals.
//   - Nothing is run again. Each changed row must be named by an action of the signed text.
//   - The rows are bound to the anchor by their digests. A service can still hide a vote, but can add nothing.
//
// The package does no I/O, and starts no goroutine. Reading order: state.go, judge.go, ballots.go, count.go,
// actions.go, releases.go.
package majority
