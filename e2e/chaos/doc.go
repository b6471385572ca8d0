// Package chaos is a test of services of real synod-node processes that are
// killed, held up, cut off from each other, slowed down and robbed of their
// disks while clients write and read; dead nodes are replaced by new ones. At
// the end it checks what clients were told against the ledgers of all nodes
// that there ever were. It has the build tag e2e. CI runs one fixed seed for half a
// minute, `make chaos` any seed for as long as one likes.
//
// Nodes reach each other through proxies in this process: each node publishes
// the address of its own, which finds out whose connection it got and holds,
// delays or breaks it by the rules of the moment. Network namespaces would lose
// packets in the kernel instead, but need root and iproute2; proxies run
// everywhere, cut single directions, and what matters to the nodes is the same:
// silence, then what was sent before, late. Clients reach every node always, so
// that they ask those that are cut off, too.
//
// The checks at the end:
//
//   - Committed writes are there, and writes that were reported invalid or not done are not.
//   - No transaction ID belongs to two writes, or to two contents on any disk.
//   - Each read shows the state of the transaction that it names. Linearizable reads show all
//     writes that were known to be committed, and are linearizable together with the writes.
//   - No connection loses sight of its own writes, or of data that it has seen.
//   - The ledgers of the last nodes are equal. synod and CCF's Python package verify them.
//
// A killed process loses no unsynced data. Power cuts are in TestPowerCutUndoesNothingThatCallersWereTold of
// internal/node.
//
// A seed decides which faults there are, and in what order. Their timing is that
// of real processes and does not repeat.
//
// After a fault, the service must be back within twice the election timeout. On a busy machine, pass
// CHAOS_FLAGS='-election 5s -rate 30'. A failed run prints its seed, for CHAOS_SEED, and a directory with
// ledgers, logs, history.jsonl and schedule.txt.
//
// Reading order: chaos_test.go, fault_test.go, service_test.go,
// network_test.go, client_test.go, recovery_test.go, check_test.go.
package chaos
