// Package core has what all parts of a node share: the configuration, the store, the ledger, the
// replica, the node's public identity, its platform and listeners, what it knows of other nodes, and
// what it is ready to serve. It also checks evidence against the join policy, and refuses
// transactions after which the service could not go on.
//
// It has no private key: package custody holds them. It starts no goroutine.
//
// Reading order: base.go, ready.go, identity.go, roster.go, platform.go, joinpolicy.go, accept.go, proposal.go.
package core
