package frontend

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"synod/internal/store/kv"
)

// turnMax is the longest time for which a turn makes others wait.
const turnMax = time.Second

// turns lets a request that has lost a conflict win its next attempts. The rules:
//   - Requests that lost on the same key take turns in the order of their arrival.
//   - A write waits for the older turns that have read one of its maps.
//   - A turn waits for the writes to these maps that were waiting when it began.
//
// Everybody waits only for something older, so there is no deadlock and no starvation. Nobody waits
// with a place in the queue. Turns only save work: it is still kv.Store.Check that decides about each write.
type turns struct {
	inUse atomic.Bool // active is not empty

	mu     sync.Mutex
	queues map[kv.ConflictError][]*turn // guarded by mu; the first of each queue is active
	active []*turn                      // guarded by mu; the oldest first
	writes []*heldWrite                 // guarded by mu
	begun  uint64                       // guarded by mu: the number of the newest turn
}

// turn is one request's place in a queue. The mutex of turns guards its fields.
type turn struct {
	of      *turns
	cause   kv.ConflictError
	reads   map[string]bool // names of maps
	number  uint64          // 0 before it begins
	earlier []*heldWrite    // constant once it has begun
	limit   *time.Timer
	begins  chan struct{}
	ends    chan struct{}
}

// heldWrite is a write that is not ordered yet, and that new turns wait for.
type heldWrite struct {
	set     *kv.WriteSet
	ordered chan struct{}
}

// take waits for a turn that protects the reads of these maps. It returns nil if ctx ends while
// others are ahead. Otherwise the caller must call end.
func (ts *turns) take(ctx context.Context, cause kv.ConflictError, reads []string) *turn {
	t := &turn{of: ts, cause: cause, reads: map[string]bool{}, begins: make(chan struct{}), ends: make(chan struct{})}
	t.protect(reads)
	begun := ts.enqueue(t)
	if !begun {
		select {
		case <-t.begins:
		case <-ctx.Done():
			t.end()
			return nil
		}
	}
	for _, w := range t.earlier {
		select {
		case <-w.ordered:
		case <-t.ends:
		}
	}
	return t
}

func (ts *turns) enqueue(t *turn) (begun bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.queues == nil {
		ts.queues = map[kv.ConflictError][]*turn{}
	}
	ts.queues[t.cause] = append(ts.queues[t.cause], t)
	if len(ts.queues[t.cause]) > 1 {
		return false
	}
	ts.begin(t)
	return true
}

// begin makes a turn active. The caller holds mu.
func (ts *turns) begin(t *turn) {
	ts.begun++
	t.number = ts.begun
	for _, w := range ts.writes {
		if t.hasRead(w.set) {
			t.earlier = append(t.earlier, w)
		}
	}
	ts.active = append(ts.active, t)
	ts.inUse.Store(true)
	t.limit = time.AfterFunc(turnMax, t.end)
	close(t.begins)
}

// protect adds maps whose newer writers wait for the turn.
func (t *turn) protect(reads []string) {
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	for _, name := range reads {
		t.reads[name] = true
	}
}

func (t *turn) hasRead(ws *kv.WriteSet) bool {
	return slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool { return t.reads[m.Name] })
}

// isOver reports whether the turn has ended. t may be nil.
func (t *turn) isOver() bool {
	if t == nil {
		return true
	}
	select {
	case <-t.ends:
		return true
	default:
		return false
	}
}

// end leaves the queue, and begins its next turn. t may be nil, or have ended.
func (t *turn) end() {
	if t == nil {
		return
	}
	ts := t.of
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t.isOver() {
		return
	}
	close(t.ends)
	queue := without(ts.queues[t.cause], t)
	ts.queues[t.cause] = queue
	if t.number == 0 {
		return
	}
	t.limit.Stop()
	ts.active = without(ts.active, t)
	if len(queue) > 0 {
		ts.begin(queue[0])
		return
	}
	delete(ts.queues, t.cause)
	ts.inUse.Store(len(ts.active) > 0)
}

// admit waits until a write may be submitted, at most for turnMax. own is the request's turn, or nil.
// Unless the result is nil, the caller must pass it to release when the write is ordered or refused.
func (ts *turns) admit(ws *kv.WriteSet, own *turn) *heldWrite {
	if !ts.inUse.Load() {
		return nil
	}
	w, older := ts.hold(ws, own)
	for _, t := range older {
		<-t.ends
	}
	return w
}

// hold returns the turns that a write must wait for. It records the write if turns concern it.
func (ts *turns) hold(ws *kv.WriteSet, own *turn) (w *heldWrite, older []*turn) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, t := range ts.active {
		if own != nil && t.number >= own.number {
			break
		}
		if t.hasRead(ws) {
			older = append(older, t)
		}
	}
	if own == nil && older == nil {
		return nil, nil
	}
	w = &heldWrite{set: ws, ordered: make(chan struct{})}
	ts.writes = append(ts.writes, w)
	return w, older
}

func (ts *turns) release(w *heldWrite) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.writes = without(ts.writes, w)
	close(w.ordered)
}

// without removes an element that the list has.
func without[T comparable](list []T, element T) []T {
	i := slices.Index(list, element)
	return slices.Delete(list, i, i+1)
}
