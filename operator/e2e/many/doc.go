// Package many measures what many networks cost the operator: run make -C operator bench.
//
// The operator is the real binary, and talks to a real API server. Machines and nodes are simulated:
// each pod gets a loopback address, at which the test responds over TLS as a busy node does. The test
// listens on the ports of nodes, so it runs in a network namespace of its own.
package many
