package historical

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/ledger"
)

// request is a set of transactions that a caller has requested with a handle.
type request struct {
	handle  uint64
	seqnos  []synod.SeqNo
	expires time.Time     // guarded by History.mu
	place   *list.Element // guarded by History.mu; position in History.recent, nil after it was dropped

	holds bool // guarded by History.mu; its states count in History.states

	done   chan struct{} // closed when the next two fields are set
	states []*app.State
	err    error
}

// shared is a state, with the number of requests that use it.
type shared struct {
	state *state
	refs  int
}

// ErrTooLarge means that one request needs more memory than all requests may use together.
var ErrTooLarge = app.ErrTooLarge

// failureKept is how long a failed request waits for its caller to ask again.
const failureKept = time.Minute

// seqnosMax returns the maximum number of transactions in one request. It follows from the
// memory limit and the smallest possible state. So a request that can never succeed is
// refused before anything is read.
func (h *History) seqnosMax() int { return int(h.limit() / stateOverhead) }

// StateRange returns the transactions from..to. See app.History.
func (h *History) StateRange(handle uint64, from, to synod.SeqNo, expiry time.Duration) ([]*app.State, error) {
	switch {
	case to < from:
		return nil, fmt.Errorf("Invalid range for historical query: end %d is before start %d", to, from) //nolint:staticcheck // CCF's text, shown to scripts
	case to-from >= synod.SeqNo(h.seqnosMax()): //nolint:gosec // a size is not negative
		return nil, ErrTooLarge
	}
	seqnos := make([]synod.SeqNo, 0, to-from+1)
	for s := from; s <= to; s++ {
		seqnos = append(seqnos, s)
	}
	return h.States(handle, seqnos, expiry)
}

// States returns transactions by number. See app.History.
func (h *History) States(handle uint64, seqnos []synod.SeqNo, expiry time.Duration) ([]*app.State, error) {
	if err := h.check(seqnos); err != nil {
		return nil, err
	}
	h.horizon() // after a move, it drops the states that an earlier request has left
	r, err := h.request(handle, seqnos, expiry)
	if err != nil {
		return nil, err
	}
	timer := time.NewTimer(fetchWaitMax)
	defer timer.Stop()
	select {
	case <-r.done:
		h.reported(r)
		if errors.Is(r.err, ledger.ErrNotFound) {
			return nil, notHeld(r.err)
		}
		return r.states, r.err
	case <-timer.C:
		return nil, app.ErrNotYet
	}
}

// reported removes a failed request whose caller has the error, so that the next attempt reads again. One
// that is too large stays so. Reading it again would only evict the smaller requests that replace it.
func (h *History) reported(r *request) {
	if r.err == nil || errors.Is(r.err, ErrTooLarge) {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if r.place != nil {
		h.drop(r)
	}
}

func (h *History) check(seqnos []synod.SeqNo) error {
	switch {
	case len(seqnos) == 0:
		return errors.New("Invalid range for historical query: Cannot request empty range") //nolint:staticcheck // CCF's text, shown to scripts
	case len(seqnos) > h.seqnosMax():
		return ErrTooLarge
	case seqnos[0] == 0:
		return errors.New("transaction 0 does not exist: the first one is 1")
	case !slices.IsSorted(seqnos):
		return errors.New("the transactions of a historical query must be in ascending order")
	}
	if last := seqnos[len(seqnos)-1]; last > h.cfg.Committed().SeqNo {
		return fmt.Errorf("only committed transactions can be queried, and %d is not", last)
	}
	return nil
}

// request returns the request of a handle, or queues a new one.
func (h *History) request(handle uint64, seqnos []synod.SeqNo, expiry time.Duration) (*request, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	expires := h.cfg.Now().Add(expiry)
	if r := h.requests[handle]; r != nil && slices.Equal(r.seqnos, seqnos) {
		h.recent.MoveToFront(r.place)
		if r.err == nil {
			r.expires = expires
		}
		select {
		case <-r.done:
			h.counts.hits++
		default:
		}
		return r, nil
	}
	r := &request{handle: handle, seqnos: slices.Clone(seqnos), expires: expires, done: make(chan struct{})}
	select {
	case h.queue <- func(ctx context.Context) { h.serveRequest(ctx, r) }:
	default:
		return nil, app.ErrNotYet // the queue is full
	}
	h.counts.misses++
	if old := h.requests[handle]; old != nil {
		h.drop(old)
	}
	r.place = h.recent.PushFront(r)
	h.requests[handle] = r
	return r, nil
}

// Drop releases the transactions of a handle. See app.History.
func (h *History) Drop(handle uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := h.requests[handle]
	if r == nil {
		return false
	}
	h.drop(r)
	return true
}

// drop removes a request, and the states that no other request uses. The caller holds mu.
func (h *History) drop(r *request) {
	h.recent.Remove(r.place)
	r.place = nil
	delete(h.requests, r.handle)
	for _, seqno := range r.seqnos {
		if !r.holds {
			break
		}
		if s := h.states[seqno]; s.refs == 1 {
			delete(h.states, seqno)
			h.held -= s.state.size
		} else {
			s.refs--
		}
	}
}

// sweep drops expired requests.
func (h *History) sweep() {
	h.horizon() // it drops all after a move
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.cfg.Now()
	for e := h.recent.Front(); e != nil; {
		r := e.Value.(*request)
		e = e.Next()
		if now.After(r.expires) {
			h.drop(r)
		}
	}
	h.makeRoom(nil, nil) // the limit falls when the state grows
}

// runWorker runs jobs from the queue, one at a time.
func (h *History) runWorker(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case job := <-h.queue:
			job(ctx)
		}
	}
}

// serveRequest fetches the missing transactions of a request and completes it.
func (h *History) serveRequest(ctx context.Context, r *request) {
	have, lacking := h.heldStates(r)
	var taken, own int64
	for _, s := range have {
		own += s.size
	}
	err := h.fetch(ctx, lacking, func(s *state) error {
		switch {
		case own+taken+s.size > h.limit():
			return ErrTooLarge
		case !h.reserve(r, s.size):
			return app.ErrNotYet // other requests use all memory at the moment
		}
		taken += s.size
		have[s.id.SeqNo] = s
		return nil
	})
	if len(lacking) > 0 {
		h.logMissing(ctx, lacking[0], err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.held -= taken // the kept states are counted with the request
	if err != nil {
		h.failRequest(r, err)
		return
	}
	h.complete(r, have)
}

// reserve reserves memory for a request, if there is room.
func (h *History) reserve(r *request, size int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.held += size
	if h.makeRoom(r, nil) {
		return true
	}
	h.held -= size
	return false
}

// makeRoom drops the least recently used data until the rest fits into the limit: first
// requests, then timelines with their checkpoints. It does not drop one request (but) and
// one timeline. The caller holds mu.
func (h *History) makeRoom(but *request, timeline *timeline) bool {
	for e := h.recent.Back(); e != nil && h.held > h.limit(); {
		r := e.Value.(*request)
		e = e.Prev()
		if r != but && r.holds {
			h.drop(r)
		}
	}
	for h.held > h.limit() && h.forgetTimeline(timeline) {
	}
	if h.held > h.limit() && timeline != nil {
		h.dropCheckpoints(timeline.key)
	}
	return h.held <= h.limit()
}

// lacksEvery is the shortest time between two log lines about missing entries.
const lacksEvery = time.Second

// logMissing logs, in CCF's words and at a limited rate, that a requested entry is not in
// this node's ledger.
func (h *History) logMissing(ctx context.Context, seqno synod.SeqNo, err error) {
	if !errors.Is(err, ledger.ErrNotFound) {
		return
	}
	h.mu.Lock()
	now := h.cfg.Now()
	quiet := now.Before(h.saidLacks.Add(lacksEvery))
	if !quiet {
		h.saidLacks = now
	}
	h.mu.Unlock()
	if !quiet {
		h.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, fmt.Sprintf("Cannot find ledger file for seqno %d", seqno))
	}
}

// heldStates returns the states of a request that other requests already have, and the
// numbers of the other transactions.
func (h *History) heldStates(r *request) (map[synod.SeqNo]*state, []synod.SeqNo) {
	h.mu.Lock()
	defer h.mu.Unlock()
	have := make(map[synod.SeqNo]*state, len(r.seqnos))
	if r.place == nil {
		return have, nil // dropped in the meantime
	}
	var lacking []synod.SeqNo
	for i, seqno := range r.seqnos {
		if i > 0 && seqno == r.seqnos[i-1] {
			continue
		}
		if s := h.states[seqno]; s != nil {
			have[seqno] = s.state
		} else {
			lacking = append(lacking, seqno)
		}
	}
	return have, lacking
}

// failRequest completes a request with an error. The request stays, because its caller may have stopped
// waiting, and would be told to retry for ever. The caller holds mu.
func (h *History) failRequest(r *request, err error) {
	r.err, r.expires = err, h.cfg.Now().Add(failureKept)
	if r.place != nil && errors.Is(err, app.ErrNotYet) {
		h.drop(r)
	}
	close(r.done)
}

// complete sets the states of a request, and makes room for them. The caller holds mu.
func (h *History) complete(r *request, have map[synod.SeqNo]*state) {
	defer close(r.done)
	if r.place == nil { // dropped, or replaced
		r.err = app.ErrNotYet
		return
	}
	r.holds = true
	r.states = make([]*app.State, len(r.seqnos))
	for i, seqno := range r.seqnos {
		s := h.states[seqno]
		if s == nil {
			s = &shared{state: have[seqno]}
			h.states[seqno] = s
			h.held += s.state.size
		}
		s.refs++
		r.states[i] = s.state.shown
	}
	if !h.makeRoom(r, nil) {
		own := int64(0)
		for _, s := range have {
			own += s.size
		}
		if r.err = app.ErrNotYet; own > h.limit() {
			r.err = ErrTooLarge
		}
		r.states = nil
		h.drop(r)
	}
}
