// Package departures ends the access of keys that are no longer members of a network. It asks the networks
// themselves, so it does not matter how a change was proposed, or whether the server was running.
//
// Invariants:
//
//   - Only a committed list of members ends anything. A network that does not respond ends nothing.
//   - A departure ends access once. An owner can give the key a role again afterwards.
//   - A vote gives no key the role owner or operator.
//
// Goroutines: [Watcher.Run] starts one for each network, so that a slow network delays no other.
//
// Reading order: departures.go, removals.go, watch.go.
package departures
