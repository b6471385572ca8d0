// Package jobs calls the due jobs of an application, because nodes have no timer. The command
// synod app jobs, the sandbox, seats and the managed service use it. No node links it.
//
// Invariants:
//   - An application gets a request only if its public bundle marks the endpoints of jobs.
//   - Due jobs take turns, one step each. A job that fails waits longer each time.
//   - A step counts only when it is committed.
//   - The application is not trusted. Its responses are bounded, its redirects are not followed, and
//     the only texts of it that reach a result or an error are checked names and error codes.
//
// The caller stores nothing: a job's progress is in the service. The package starts no goroutine.
//
// Reading order: run.go (Drain and Watch), caller.go (one turn), queue.go (whose turn it is), protocol.go (requests).
package jobs
