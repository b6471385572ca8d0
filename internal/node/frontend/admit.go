package frontend

import (
	"context"
	"errors"
	"slices"
	"time"

	"synod"
	"synod/app"
)

// queueWaitMax is the longest time for which a request waits for a place. Few clients wait for longer.
const queueWaitMax = 30 * time.Second

// unverified is the flow of requests whose authentication is expensive. They hold a place in it only
// until their caller is known. So anonymous handlers do not delay them, and forged signatures get one share.
const unverified = "unverified"

// errQueued means that a request must wait for a place, and then begin again.
var errQueued = errors.New("the request waits in the queue")

// Queue returns the number of requests that wait for a place, and of those that were refused since the start.
func (s *Server) Queue() (waiting int, refused int64) {
	waiting, refused = s.queue.read()
	lists, refusedLists := s.lists.read()
	return waiting + lists, refused + refusedLists
}

// queueOf returns the queue of an endpoint, or nil if it never waits. Commands, for example the query
// for a transaction's status, read only a few numbers. Of governance and the node, only lists wait.
func (x *execution) queueOf(e *app.Endpoint) *queue {
	switch {
	case e.Command:
		return nil
	case x.mount.isApplication():
		return x.server.queue
	case e.Method == "GET" && slices.Contains(x.mount.Lists, e.Path):
		return x.server.lists
	}
	return nil
}

// takePlace makes sure that the request has a place in which the endpoint may run, at the cost of
// caller. If it returns errQueued, the request has a ticket to wait with.
func (x *execution) takePlace(e *app.Endpoint, caller string) error {
	q, held := x.queueOf(e), x.ticket
	if q == nil {
		return nil
	}
	script := e.Script && caller != unverified // a custom policy may wait for something
	// A request that has waited as one caller does not wait again as another, or it might never run.
	if held != nil && held.script == script && (held.caller != unverified || caller == unverified) {
		return nil
	}
	x.ticket = &ticket{caller: caller, script: script, urgent: !x.turn.isOver()}
	placed := q.join(x.ticket, held)
	if !placed {
		return errQueued
	}
	return nil
}

// awaitsPast reports whether a script must wait for the ledger before it starts.
func (x *execution) awaitsPast(e *app.Endpoint) bool {
	return e.Script && e.Mode == app.Historical && !x.fetched && x.req.Header.Has(app.TransactionHeader)
}

// runAfterPast waits for the ledger without a place, and takes one only for the script. That then
// finds its transaction in memory. The error can be errQueued.
func (x *execution) runAfterPast(c *app.Context) error {
	x.leavePlace()
	return app.AnswerHistorical(c, c.Node().History(), func(c *app.Context, _ *app.State) error {
		x.fetched = true
		err := x.takePlace(c.Endpoint, x.caller)
		if err != nil {
			return err
		}
		return x.runHandler(c)
	})
}

func (x *execution) leavePlace() {
	x.ticket.leave()
	x.ticket = nil
}

// awaitPlace waits until the request's ticket has a place. Otherwise it returns the response.
func (x *execution) awaitPlace(ctx context.Context) *app.Response {
	patience := queueWaitMax
	if x.waitLimit != 0 {
		// After its timeout, the follower could not say that nothing was executed.
		patience = min(patience, x.waitLimit-x.waitLimit/10-time.Since(x.arrived))
	}
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	watch := watchClient(x.session, cancel)
	placed := x.ticket.wait(waiting)
	left := watch.stop()
	if left || x.clientHasLeft(ctx) {
		resp := nodeBusy("The client has closed the connection, or the node stops.")
		resp.Close = true
		return resp
	}
	if placed {
		return nil
	}
	if waiting.Err() != nil {
		x.ticket.of.expire()
		return nodeBusy("The request has waited too long for other requests.")
	}
	return nodeBusy("Too many requests wait at this node, and no other caller has more of them.")
}

// wait reports whether a ticket that join has not placed gets a place before ctx ends.
func (t *ticket) wait(ctx context.Context) bool {
	select {
	case <-t.decided:
		return !t.refused
	case <-ctx.Done():
		return false
	}
}

// clientHasLeft reports whether a request that has waited must not begin. A client that has only closed
// its sending side still waits, and it takes a round trip to find that out. A read is dropped without
// that proof, because its client loses nothing by a repeat.
func (x *execution) clientHasLeft(ctx context.Context) bool {
	reads := x.req.Method == "GET" || x.req.Method == "HEAD"
	if reads && x.session.Gone != nil {
		return ctx.Err() != nil || x.session.Gone()
	}
	return x.isAbandoned(ctx)
}

func nodeBusy(reason string) *app.Response {
	resp := failure(synod.Errorf(503, synod.CodeNodeBusy, "Nothing was executed. %s Retry later.", reason))
	resp.Header.Set("retry-after", "1")
	return resp
}
