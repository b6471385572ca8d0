// Package seat keeps one host's seat filled: it runs a node, and replaces that node after each end, without a vote.
// The rules that allow this are in constitutions/seats. synod seat run and the measured image's init both call Run.
//
// Run works in rounds. Each round asks the known addresses for a node that has a quorum, and whose key follows from
// the trust file. If there is one, the host vacates its seat, starts a node and fills the seat, one step at a time.
// If there is none, it offers its ledger: it starts a recovery, which keepers or members may then open.
//
// Invariants:
//
//   - The host signs only node IDs and service keys that it has read from its own node's files.
//   - A new node gets hard links, so the ledger of the one before stays as it is until the new one votes.
//   - A ledger is deleted only if the service or another directory has each of its commits.
//   - A node that may vote is stopped only if it has left consensus, members have signed a successor of its
//     service, other hosts have given the service up, or people restore a backup. A node never returns, so a partition must not end it.
//   - Only a directory whose node has voted offers a ledger. Keepers count offers as proof that no commit is
//     missing, and a new disk would prove nothing. The exception is a backup that people have chosen to restore.
//
// Its goroutines ask all addresses at once, and end within the round. One more calls the application's jobs while the node votes.
//
// Reading order: config.go, host.go, survey.go, serving.go, snapshot.go, reuse.go, upkeep.go, jobs.go, aside.go, lost.go, restore.go, loss.go, founding.go. state.go and
// disk.go have the files, and node.go the node that runs. Package local runs nodes as processes, and package parties
// describes a new service.
package seat
