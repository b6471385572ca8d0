// Package process runs each node of a network as a process of this machine. It is the driver of
// package provision.
//
// Files, below the directory in [Options]:
//
//	<network>/next                 number (ordinal) of the next node
//	<network>/ledger/              committed ledger files that the nodes could not fetch from others
//	<network>/nodes/<ordinal>/     one node:
//	                                 node.json     its configuration
//	                                 spec.json     its kind, release, command and memory, and whose it is
//	                                 process.json  its process
//	                                 end           its exit code
//	                                 stopped       exists if the server stopped it
//	                                 replace       exists if it has to be replaced
//	                                 unread        exists if a recovery could not read its ledger
//	                                 ends.json     where its ledger ends, and the recovered one
//	                               and the node's own files, such as its ledger
//	<network>/replaced/<ordinal>/  a node from before a restore in place, until a user removes it
//	<network>/unread/<ordinal>/    a node whose ledger a recovery could not use, until a user removes it
//	<network>/logs/<ordinal>.log   its log, kept after its removal; .1, .2 … are older
//
// Nodes keep running when this process ends. Only the parent of a process learns its exit code. So
// each node has a parent that also keeps running (see [RunParent]): it waits for the node's
// end and writes the exit code.
//
// A restarted server finds its nodes by their process IDs. Another process may have got the same
// ID. So the start time must match too, and the command line must have the node's configuration.
//
// Invariants:
//
//   - An ordinal is never used twice in one network.
//   - Files are written completely or not at all.
//   - No two running nodes share a ledger file, except those in <network>/ledger.
//   - After a crash at any point, Nodes lists every node that exists, and Stop removes it.
//
// With a [Launcher], a node's process stands for something else. Package qemu runs machines in this way.
//
// The package needs /proc, so it runs on Linux only.
//
// What it is not: it does not decide which nodes should run (package provision does).
//
// Goroutines: one for each parent that this process started. It waits for the parent's end.
//
// Reading order: driver.go, start.go, parent.go, config.go, inherit.go, find.go, found.go, end.go, log.go, memory.go, limits.go, launcher.go.
package process
