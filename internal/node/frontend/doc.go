// Package frontend brings a request to its handler. It selects the application by path,
// finds the endpoint, decides which node responds, authenticates the caller, runs the
// handler on a transaction, retries after conflicts, submits the writes, and responds.
//
// HTTP itself is in package httpd, and connections to other nodes are behind [Cluster].
// The only endpoints here are the common ones: commit, tx, receipt and api.
//
// Invariants:
//   - The writes of a handler are submitted only for a 2xx response, unless the handler
//     decides otherwise.
//   - Unless the request or the node's setting chooses an early timing, the response to a write leaves only after
//     its commit, and any other response of an application's handler shows only committed, current state.
//   - Governance and the node never wait for the turn of an application's request.
//   - A request that has waited for a place is authenticated again, on the state that its handler reads.
//   - One function makes every error body.
//   - A request is forwarded at most once, and only a primary runs it.
//   - All responses of a session come from one view.
//
// It starts no goroutine: requests run on the goroutine of their connection. Timers end a turn,
// look for the client of a request that waits, and free the places of handlers that do not compute.
//
// Reading order: server.go, router.go, execute.go, admit.go, queue.go, timing.go, wait.go, attempts.go, turns.go,
// conflicts.go, early.go, common.go, openapi.go, poller.go; then, for several nodes, cluster.go, route.go, session.go,
// forward.go, once.go, wire.go, decode.go, linearizable.go, routing.go, stop.go.
package frontend
