// Package retention lets old transactions of applications go, after members have voted for it
// (docs/internals/decisions/028-retention.md). Without such a vote it does nothing.
//
// Three jobs run in each node, and communicate only through committed tables:
//
//   - clock.go: the primary counts the service's running time, and marks which transactions it had at which time.
//   - move.go: the primary moves the horizon, and records how many transactions below it are kept.
//   - prune.go: each node verifies a snapshot (base.go), and then removes from its own files what is below the horizon.
package retention
