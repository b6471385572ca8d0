// Package plan decides what to do for a network. [Next] turns the desired and the [Observed] state into
// steps, and [Conditions] describes both for users.
//
// The package does no I/O and reads no clock: TestPlanDoesNoIO checks its imports and calls.
//
// Invariants:
//   - A node is added before another one is retired. There is one change of membership at a
//     time, and none that would lose the quorum. The primary is replaced last.
//   - The files of stopped nodes may be the only copy of the data. So they are kept until the
//     service is open again, and until all voting nodes have the earlier ledger files.
//   - A disk is deleted only if [Observed.MayDelete] allows it. A network that finds disks which it has not
//     started waits for a person.
//   - Read replicas come last in a plan, so they never delay a step for the voters.
//
// Reading order: step.go, observed.go, plan.go, nodes.go (dead nodes, scaling, upgrades), old_nodes.go,
// disks.go and history.go (disks of nodes), spread.go (machines and zones), readers.go, host.go, foreign.go, conditions.go.
package plan
