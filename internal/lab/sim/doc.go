// Package sim simulates a service of several replicas in one goroutine: real consensus,
// apply, store and ledger on a simulated clock, network and disk. A seed alone determines
// each run, raft's election timeouts included, in any process on any machine (except for
// the bytes of real signatures). After each step it checks the invariants. At the end it
// repairs all faults, and checks that the service works and that all nodes agree.
//
// The simulation has no HTTP, no governance and no processes. Its clients write the table
// of nodes themselves.
//
// Faults are lost messages, partitions, crashes and full disks, while nodes join and retire. No confirmed
// write may be lost, and all reads must be linearizable. synod sim --seed 1 --trace shows one run.
// In every seventh seed, the nodes also prune their ledgers.
//
// make mutants plants the bugs of testdata/mutants.txtar, and each must be found within 1000 seeds.
// go test -run TestTranscripts -rewrite rewrites the expected output of the scenarios.
//
// The package starts no goroutine. Reading order: world.go, node.go, step.go, fault.go,
// image.go, prune.go, check.go, replay.go, end.go.
package sim
