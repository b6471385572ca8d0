package frontend

import (
	"context"
	"errors"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

const (
	// attemptsMax is the maximum number of runs of one request after conflicts.
	attemptsMax = 30
	// turnWaitMax is the time after its first conflict for which a request waits for turns.
	turnWaitMax = 30 * time.Second
	// turnsTimeMax is how long a request's handler may have run in turns before it gets no further one.
	turnsTimeMax = 3 * time.Second
)

// usage is what one attempt has used.
type usage struct {
	script      time.Duration
	scriptLimit time.Duration // 0 for a handler in Go, which has none
	handler     time.Duration // measured only with a turn or a waitLimit
	maps        []string      // that it has read; only after a refused write
}

// attempts is what all attempts of one request have used.
type attempts struct {
	count    int
	script   time.Duration
	inTurns  time.Duration
	deadline time.Time         // for waiting; zero before the first wait
	conflict *kv.ConflictError // the last one that names a map, or nil
}

// serve responds to a request, and returns how often it ran.
func (s *Server) serve(ctx context.Context, x *execution) (*app.Response, int) {
	if resp := x.checkHeaders(); resp != nil {
		return resp, 0
	}
	var all attempts
	resp := x.attempt(ctx, &all)
	x.turn.end()
	if resp == nil || all.count > 1 {
		resp = x.reportConflicts(ctx, resp, &all)
	}
	return resp, all.count
}

// attempt runs a request until it has no conflict. It returns nil if it gives up.
func (x *execution) attempt(ctx context.Context, all *attempts) *app.Response {
	for {
		all.count++
		try := *x
		resp, err := try.runContained(ctx)
		x.trace.endpoint = try.trace.endpoint
		if err == nil {
			x.trace = try.trace
			return resp
		}
		if refused, ok := errors.AsType[*synod.Error](err); ok && refused.Code == synod.CodeTooManyPendingTransactions {
			return retryLater(refused)
		}
		if full, ok := errors.AsType[*consensus.StoreFullError](err); ok {
			return storeFull(full)
		}
		if errors.Is(err, consensus.ErrTooFewVoters) {
			refusal := x.awaitVoters(ctx, try.used)
			if refusal != nil {
				return refusal
			}
			all.count-- // it was no conflict
			continue
		}
		if !errors.Is(err, kv.ErrConflict) {
			return failure(x.server.publicError(ctx, err))
		}
		if !x.prepareRetry(ctx, all, try.used, err) {
			return nil
		}
	}
}

// prepareRetry waits until a request may run again after a conflict. It returns false if it must not.
func (x *execution) prepareRetry(ctx context.Context, all *attempts, last usage, err error) bool {
	all.script += last.script
	if x.turn != nil {
		all.inTurns += last.handler
	}
	conflict, named := errors.AsType[*kv.ConflictError](err)
	if named {
		all.conflict = conflict
	}
	// An attempt that has begun is not cut short. Otherwise a single conflict would fail each request
	// that needs over half of its limit.
	timeIsUp := last.scriptLimit > 0 && all.script >= last.scriptLimit
	if timeIsUp || all.count == attemptsMax || x.isAbandoned(ctx) {
		return false
	}
	if !named || !x.mount.isApplication() || isOfService(conflict.Map) || all.inTurns >= turnsTimeMax {
		x.turn.end()
		x.turn = nil
		return true
	}
	reads := slices.DeleteFunc(last.maps, isOfService)
	if !x.turn.isOver() {
		x.turn.protect(reads) // it has lost to an older write, or on a map that it had not read before
		return true
	}
	if all.deadline.IsZero() {
		all.deadline = time.Now().Add(turnWaitMax)
	}
	patience := time.Until(all.deadline)
	if x.waitLimit != 0 {
		// The next attempt must end in time too, or the follower cannot say whether it has written.
		patience = min(patience, x.waitLimit-time.Since(x.arrived)-last.handler)
	}
	x.waitForTurn(ctx, patience, *conflict, reads)
	return x.turn != nil && !x.isAbandoned(ctx)
}

// waitForTurn sets the request's turn, or nil if the time is up or the client leaves.
func (x *execution) waitForTurn(ctx context.Context, patience time.Duration, cause kv.ConflictError, reads []string) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	watch := watchClient(x.session, cancel)
	x.turn = x.server.turns.take(ctx, cause, reads)
	watch.stop()
}

func isOfService(mapName string) bool { return tables.Access(mapName).Category != tables.Application }

// runHandler runs the endpoint's handler, and notes the time that it uses.
func (x *execution) runHandler(c *app.Context) error {
	if x.awaitsPast(c.Endpoint) {
		return x.runAfterPast(c)
	}
	if x.turn != nil || x.waitLimit != 0 {
		began := time.Now()
		defer func() { x.used.handler = time.Since(began) }()
	}
	err := c.Endpoint.Handler(c)
	x.used.script, x.used.scriptLimit = c.ScriptTime()
	return err
}
