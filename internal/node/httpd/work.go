package httpd

import (
	"context"
	"time"
)

// Work is the memory of a request in progress. The zero value counts nothing.
type Work struct {
	budget *Budget
	bytes  int64
	turn   chan struct{} // the turn to return at the end
}

// Begin reserves the memory that a request of size bytes needs while it runs, and waits if
// the budget is full. One request at a time may exceed the limit. The result is false if the
// waiting time has passed or ctx has ended. Call End on the Work.
func (b *Budget) Begin(ctx context.Context, size int64, priority bool) (Work, bool) {
	if b == nil || size <= workFree {
		return Work{}, true
	}
	w := Work{budget: b, bytes: workCopies * size}
	if w.fits(priority) {
		return w, true
	}
	turn := b.turns[0]
	if priority {
		turn = b.turns[1]
	}
	t, look := time.NewTimer(b.turnMax), time.NewTicker(roomInterval)
	defer t.Stop()
	defer look.Stop()
	for {
		select {
		case turn <- struct{}{}:
			w.bytes, w.turn = b.reserveSome(w.bytes, priority), turn
			b.working.Add(w.bytes)
			return w, true
		case <-look.C:
			if w.fits(priority) {
				return w, true
			}
			continue
		case <-t.C:
		case <-ctx.Done():
		}
		b.refused.Add(1)
		return Work{}, false
	}
}

// fits reserves the memory if there is room. Requests in progress can use only half of the
// budget. The rest is for arriving requests and for responses, which cannot wait.
func (w Work) fits(priority bool) bool {
	b := w.budget
	if b.working.Add(w.bytes) <= b.limitFor(priority)/2 && b.reserve(w.bytes, 0, priority) {
		return true
	}
	b.working.Add(-w.bytes)
	return false
}

// End releases the memory of the request.
func (w Work) End() {
	if w.budget == nil {
		return
	}
	w.budget.working.Add(-w.bytes)
	w.budget.held.Add(-w.bytes)
	if w.turn != nil {
		<-w.turn
	}
}
