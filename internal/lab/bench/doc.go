// Package bench measures running services from the outside. It measures load over HTTP/1.1
// and mutual TLS, the latency of responses and of commits, CPU time for each request,
// memory, and the cost of failures, new nodes and recoveries. For comparison, it also
// measures a build of CCF, etcd, immudb and a plain Go service, in the same run.
//
// It is not a test. It prints the results, and never fails because of a figure.
//
// It starts one goroutine for each connection, and a few others. All of them end before the
// call that started them.
//
// Reading order: load.go, process.go, commit.go, service.go, network.go, delay.go, throttle.go, peer.go,
// floor.go, plain.go, entries.go, suite.go, then one file for each section. table.go, page.go and plot.go show the figures.
package bench
