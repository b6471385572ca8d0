package httpd

import (
	"context"
	"time"

	"synod/app"
)

// Work is the memory of a request in progress. The zero value counts nothing.
type Work struct {
	budget *Budget
	bytes  int64
	turn   chan struct{} // the turn to return at the end
	caller Caller
	share  int64 // bytes that count in Budget.copies
}

// Begin reserves the memory that a request of size bytes needs while it runs. It waits if the budget
// is full, or the caller's share of it. One request at a time may exceed the limit. The result is false
// if the waiting time has passed or ctx has ended. Otherwise call End on the Work.
func (b *Budget) Begin(ctx context.Context, r *app.Request, size int64) (Work, bool) {
	if b == nil || size <= workFree {
		return Work{}, true
	}
	w := Work{budget: b, bytes: workCopies * size, caller: CallerOf(r)}
	priority := HasPriority(r.Path)
	ctx, cancel := context.WithTimeout(ctx, b.turnMax)
	defer cancel()
	ok := priority || w.awaitShare(ctx)
	ok = ok && w.awaitRoom(ctx, priority)
	if !ok {
		b.copies.Release(w.caller, w.share)
		b.refused.Add(1)
		return Work{}, false
	}
	return w, true
}

// awaitShare makes a request wait for the earlier ones of its own caller, before it competes with others.
func (w *Work) awaitShare(ctx context.Context) bool {
	b := w.budget
	for !b.copies.Take(w.caller, w.bytes, 0, b.callerMax()) {
		select {
		case <-b.freed:
		case <-time.After(roomInterval): // the signal may have gone to another caller
		case <-ctx.Done():
			return false
		}
	}
	w.share = w.bytes
	return true
}

// awaitRoom waits until the request fits into the budget, or has the turn.
func (w *Work) awaitRoom(ctx context.Context, priority bool) bool {
	b := w.budget
	turn := b.turns[0]
	if priority {
		turn = b.turns[1]
	}
	for !w.fits(priority) {
		select {
		case turn <- struct{}{}:
			w.bytes, w.turn = b.reserveSome(w.bytes, priority), turn
			b.working.Add(w.bytes)
			return true
		case <-time.After(roomInterval):
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// fits reserves the memory if there is room. Requests in progress can use only half of the
// budget. The rest is for arriving requests and for responses, which cannot wait.
func (w *Work) fits(priority bool) bool {
	b := w.budget
	if b.working.Add(w.bytes) <= b.limitFor(priority)/2 && b.reserve(w.bytes, 0, priority) {
		return true
	}
	b.working.Add(-w.bytes)
	return false
}

// End releases the memory of the request.
func (w *Work) End() {
	if w.budget == nil {
		return
	}
	w.budget.working.Add(-w.bytes)
	w.budget.held.Add(-w.bytes)
	if w.turn != nil {
		<-w.turn
	}
	w.budget.copies.Release(w.caller, w.share)
	select {
	case w.budget.freed <- struct{}{}:
	default:
	}
}
