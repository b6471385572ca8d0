// Package node runs one node of a service. It reads the files that its configuration names,
// makes the identities of the node and the service, starts consensus, the front end and the
// listeners, and stops them in order.
//
// Package serve parses the command line and handles signals.
//
// Node connects the parts, which are in these packages. Each uses only those before it:
//
//	custody      all private keys and ledger secrets, and who gets them
//	core         the life cycle, and other small types that several parts use
//	join         nodes that ask to join, and this node's own request
//	membership   nodes that take part in consensus, and messages between them
//	filesync     snapshots and ledger files
//	retention    the horizon, and the pruning of this node's files
//	lifecycle    founding, joining, recovering, opening and sealing
//	nodeapi      the endpoints under /node; nodewire has the types of their responses
//
// Invariants:
//   - A node serves a new certificate or opens a front end only after the transaction that
//     asks for it is committed. So all nodes act the same way.
//   - No part has a private key. Package custody holds them, and decides who gets them.
//   - A part gets only what it uses, in parts.go. Package repocheck lists those that get the key gate.
//
// Reading order: node.go (Run), start.go, build.go, parts.go, hooks.go, then the part that you need.
package node
