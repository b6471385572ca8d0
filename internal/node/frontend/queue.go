package frontend

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"time"
)

const (
	// waitingMax is the number of requests that can wait in a queue. It is twice CCF's usual cap of sessions.
	waitingMax = 2048
	// reclaimInterval is the time between two looks at the CPUs while requests wait for handlers in Go.
	reclaimInterval = time.Millisecond
)

// queue shares the CPUs among callers, as the fair queuing of Kubernetes' API server does. Few handlers
// run at a time, each in a place. Go gives each goroutine its turn, so behind hundreds of them, members,
// joining nodes and health checks would wait for seconds. The rules:
//   - The requests of one caller are a flow. A free place goes to the flow that has held places for the
//     shortest time, and there to the oldest request.
//   - Time counts only while somebody waits, and a flow saves none while it does not wait itself.
//   - When too many wait, the longest flow loses its newest request.
//   - A handler in Go may wait for something else. It loses its place, and goes on without one, when
//     others wait beside idle CPUs. A script keeps its place, because places also limit the scripts' memory.
type queue struct {
	places int
	limit  int         // of waiting requests
	busy   func() bool // reports whether goroutines wait for a CPU

	mu      sync.Mutex
	running []*ticket        // guarded by mu: those that hold a place
	backlog []*flow          // guarded by mu: the flows with waiting requests
	flows   map[string]*flow // guarded by mu; nil while nobody waits
	waiting int              // guarded by mu
	refused int64            // guarded by mu
	virtual time.Duration    // guarded by mu: the service at which a flow begins to wait
	charged time.Time        // guarded by mu: until when the running requests are charged
	watched bool             // guarded by mu: a call of watch is due
}

// flow is what a queue knows of one caller.
type flow struct {
	service time.Duration // for how long it has held places
	waiting []*ticket     // the oldest first
	urgent  bool
}

// ticket is one request in a queue.
type ticket struct {
	of     *queue
	caller string
	script bool
	// urgent puts it ahead of all others. It is for requests with a turn, which must not wait behind those
	// that wait for them. Its caller is charged as usual.
	urgent bool

	waitsIn *flow         // guarded by the queue's mu
	decided chan struct{} // closed when it has got a place or is refused; nil if it got a place at once
	refused bool          // constant once decided is closed
}

// urgentFlow is the name of the flow in which all urgent requests wait.
const urgentFlow = "urgent"

func newQueue() *queue {
	return &queue{places: 2*runtime.GOMAXPROCS(0) + 2, limit: waitingMax, busy: cpusBusy}
}

// join gives t a place, and returns true, or makes it wait for t.decided. In the same step, previous
// leaves; it may be nil. The caller must call leave in any case.
func (q *queue) join(t, previous *ticket) (placed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t.of = q
	q.charge()
	if previous != nil {
		q.remove(previous)
	}
	if q.waiting == 0 && len(q.running) < q.places {
		q.running = append(q.running, t)
		return true
	}
	q.enqueue(t)
	q.dispatch()
	if q.waiting > q.limit {
		q.shed()
	}
	return t.waitsIn == nil && !t.refused
}

// leave gives up the ticket's place, or ends its wait. t may be nil, or have left.
func (t *ticket) leave() {
	if t == nil {
		return
	}
	q := t.of
	q.mu.Lock()
	defer q.mu.Unlock()
	q.charge()
	q.remove(t)
	q.dispatch()
}

// expire counts the refusal of a request that has waited for too long.
func (q *queue) expire() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.refused++
}

// read returns the number of requests that wait, and of those that were refused.
func (q *queue) read() (waiting int, refused int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.waiting, q.refused
}

// watch finds handlers that have begun to wait for something else while no request came or went.
func (q *queue) watch() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.watched = false
	q.charge()
	q.dispatch()
}

// The callers of the following methods hold mu.

// charge adds the time since its last call to the service of the running requests' flows.
func (q *queue) charge() {
	if q.waiting == 0 {
		return
	}
	now := time.Now()
	elapsed := now.Sub(q.charged)
	q.charged = now
	for _, t := range q.running {
		q.flowOf(t.caller).service += elapsed
	}
	// If virtual time stood still, ever new callers would pass one that has had some service.
	q.virtual += elapsed * time.Duration(len(q.running)) / time.Duration(len(q.running)+len(q.backlog))
}

func (q *queue) flowOf(caller string) *flow {
	f := q.flows[caller]
	if f != nil {
		return f
	}
	if len(q.flows) >= 2*q.limit {
		q.forgetIdle()
	}
	f = &flow{service: q.virtual}
	q.flows[caller] = f
	return f
}

// forgetIdle limits the memory of a queue that is never empty.
func (q *queue) forgetIdle() {
	for caller, f := range q.flows {
		if len(f.waiting) == 0 {
			delete(q.flows, caller)
		}
	}
}

func (q *queue) enqueue(t *ticket) {
	if q.waiting == 0 {
		q.flows = map[string]*flow{}
		q.virtual = 0
		q.charged = time.Now()
	}
	name := t.caller
	if t.urgent {
		name = urgentFlow
	}
	f := q.flowOf(name)
	if len(f.waiting) == 0 {
		f.service = max(f.service, q.virtual)
		f.urgent = t.urgent
		q.backlog = append(q.backlog, f)
	}
	f.waiting = append(f.waiting, t)
	q.waiting++
	t.waitsIn = f
	t.decided = make(chan struct{})
}

// remove takes a ticket out of the queue, if it is in it.
func (q *queue) remove(t *ticket) {
	f := t.waitsIn
	if f == nil {
		q.running = slices.DeleteFunc(q.running, func(other *ticket) bool { return other == t })
		return
	}
	t.waitsIn = nil
	q.waiting--
	f.waiting = without(f.waiting, t)
	if len(f.waiting) == 0 {
		q.backlog = without(q.backlog, f)
	}
}

// dispatch gives the free places to waiting requests.
func (q *queue) dispatch() {
	for q.waiting > 0 {
		if len(q.running) >= q.places {
			q.reclaim()
		}
		if len(q.running) >= q.places {
			return
		}
		f := q.next()
		if !f.urgent {
			q.virtual = max(q.virtual, f.service)
		}
		t := f.waiting[0]
		q.remove(t)
		q.running = append(q.running, t)
		close(t.decided)
	}
	q.flows = nil
}

// next returns the flow that gets the next place. Of equal ones, it is the one that has waited longest.
func (q *queue) next() *flow {
	least := q.backlog[0]
	for _, f := range q.backlog {
		if f.urgent {
			return f
		}
		if f.service < least.service {
			least = f
		}
	}
	return least
}

// reclaim frees the places of handlers in Go if CPUs are idle. Otherwise it arranges to look again.
func (q *queue) reclaim() {
	native := func(t *ticket) bool { return !t.script }
	switch {
	case !slices.ContainsFunc(q.running, native):
	case !q.busy():
		q.running = slices.DeleteFunc(q.running, native)
	case !q.watched:
		q.watched = true
		time.AfterFunc(reclaimInterval, q.watch)
	}
}

// shed refuses the newest request of the longest flow. Of equal ones, it is the one that came last.
func (q *queue) shed() {
	longest := q.backlog[0]
	for _, f := range q.backlog {
		if len(f.waiting) >= len(longest.waiting) {
			longest = f
		}
	}
	t := longest.waiting[len(longest.waiting)-1]
	q.remove(t)
	q.refused++
	t.refused = true
	close(t.decided)
}

// cpusBusy reports whether at least one goroutine for each CPU is waiting to run.
func cpusBusy() bool {
	sample := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(sample)
	return sample[0].Value.Kind() == metrics.KindUint64 && sample[0].Value.Uint64() >= uint64(runtime.GOMAXPROCS(0)) //nolint:gosec // a number of CPUs
}
