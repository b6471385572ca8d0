// Package provision keeps networks in the state that their users want. It starts nodes,
// replaces dead ones, changes their number and their release, renews certificates, and
// gives each network one permanent address.
//
// A [Manager] has one worker for each network. The worker repeats one round:
//
//  1. It asks the driver for the nodes, and the network for its state.
//  2. It passes the desired and the observed state to [Plan], a pure function that returns
//     the next steps.
//  3. It takes these steps, and stores the network's status.
//
// A worker keeps no state that matters. If this process is killed at any point, the next one
// continues the work.
//
// Invariants:
//   - A node is added before another one is retired. There is one change of membership at a
//     time, and none that would leave no majority. The primary is replaced last.
//   - The number of a node (its ordinal) is never used twice, and a stopped node never
//     returns under its old identity.
//   - The files of stopped nodes may be the only copy of the data. So they are kept until the
//     service is open again, and until all voting nodes have the earlier ledger files.
//   - If a network cannot be created, only the nodes' logs and a Failed record remain.
//   - A cancelled operation always ends, whatever the state of the network.
//   - A create succeeds only after the network's endpoint has answered with the certificate
//     that the identity service returns.
//
// The [Operator] is a member of every network. It can carry out alone only the actions that
// are needed to run nodes (constitutions/managed). It holds a recovery share only in networks
// whose members have no encryption keys.
//
// What it is not: it serves no API (package azure does), and starts no process itself (a
// [Driver] does, see the folder process). It sees no private data: TLS ends in the nodes.
//
// Several goroutines may use a Manager.
//
// Reading order: step.go, plan.go, plan_nodes.go (dead nodes), history.go (their disks),
// spread.go (machines and zones), driver.go, look.go, worker.go, execute.go, report.go, operation.go, cancel.go, incident.go,
// manager.go; then operator.go, owners.go, signer.go, release.go, endpoint.go, status.go, sample.go;
// files.go, backup.go, schedule.go (backups).
package provision
