// Package launcher runs nodes on this machine, and takes them through the steps that make a service:
// configure, start, join, open and recover. The sandbox, the benchmarks, the self-test and the
// end-to-end tests use it. It needs only CCF's command line, configuration and routes, so it also runs
// the binaries of CCF and of earlier releases.
//
// Service puts the steps together, with all files in one directory. A caller that needs another layout
// or order uses the parts: Config, Node and Consortium.
//
// It is not for production, because it holds the keys of all members and trusts the files that its
// nodes write.
//
// Goroutines: one for each node, which ends with the node, and short ones that activate members.
//
// Reading order: config.go, node.go (start and stop), wait.go (addresses and readiness), log.go,
// consortium.go (what members do), service.go.
package launcher
