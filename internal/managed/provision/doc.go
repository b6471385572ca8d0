// Package provision is the reconciler: it keeps networks in the state that their users want. It starts
// nodes, replaces dead ones, changes their number and their release, and renews certificates.
//
// A [Manager] has one worker for each network. The worker repeats one round:
//
//  1. It asks the driver for the nodes, and the network for its state (package observe).
//  2. It passes the desired and the observed state to [plan.Next], a pure function that returns
//     the next steps.
//  3. It takes these steps, and stores the network's status.
//
// The steps use the other packages: driver runs nodes, member proposes as the operator member, endpoint
// routes clients, release has the binaries, and backupjob the backups. None of them imports this one.
//
// A worker keeps no state that matters. If this process is killed at any point, the next one
// continues the work.
//
// Invariants, besides those of package plan:
//   - The number of a node (its ordinal) is never used twice, and a stopped node never
//     returns under its old identity.
//   - If a network cannot be created, only the nodes' logs and a Failed record remain, and disks that may have data.
//   - A step that fails holds back only the steps that need it, and the status names its error.
//   - No node of a release that is known to be too old is started. Those that run are only stopped if a user asks.
//   - A canceled operation always ends, whatever the state of the network.
//   - A create succeeds only after the network's endpoint has responded with the certificate
//     that the identity service returns.
//
// What it is not: it serves no API (package azure does), and starts no process itself (package
// process does). It sees no private data: TLS ends in the nodes.
//
// Several goroutines may use a Manager.
//
// Reading order: manager.go, worker.go, observe.go, execute.go, report.go, confirm.go, stall.go, disks.go; operation.go, handle.go, cancel.go,
// incident.go, jobs.go; old_release.go; genesis.go (a new service); recover.go, restore.go, share.go, owners.go, vouch.go, reboot.go (disaster recovery).
package provision
