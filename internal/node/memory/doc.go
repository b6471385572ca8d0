// Package memory divides the memory of a node: limit.go finds how much it has, and budget.go gives
// the state and each cache and buffer a share.
//
// The host chooses every input. It can make the budget too large, and the kernel then kills the node,
// or too small, and the node then refuses work. The host can do both in simpler ways. So nothing that
// decides what a ledger or a peer's message may contain depends on the budget.
//
// The package starts no goroutine.
package memory
