package historical

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"sync"

	"synod"
)

// eventCopies is how often a transaction is copied while its event is made and sent.
const eventCopies = 4

// feedMemory bounds the transactions that feeds have read and not sent yet. A feed without room waits,
// and its client gets the events later. Callers who hold nothing may use twice the limit, so one
// caller who does not read stops only its own feeds.
type feedMemory struct {
	limit int64 // bytes; 0 for none
	// reading has a place for each read from the ledger, whose size is known only afterwards.
	reading chan struct{}

	mu      sync.Mutex
	held    int64            // guarded by mu, like all below
	callers map[string]int64 // those who hold something
	freed   chan struct{}    // closed at the next release; nil while nobody waits
}

func newFeedMemory(limit int64) *feedMemory {
	return &feedMemory{limit: limit, reading: make(chan struct{}, min(runtime.GOMAXPROCS(0), behindMax)), callers: map[string]int64{}}
}

// full returns nil if a caller may read. Otherwise it returns a channel that is closed when that may have changed.
func (m *feedMemory) full(caller string) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.limit == 0 || m.held < m.limit || m.callers[caller] == 0 && m.held < 2*m.limit {
		return nil
	}
	if m.freed == nil {
		m.freed = make(chan struct{})
	}
	return m.freed
}

// add counts bytes for a caller, or releases them if they are negative.
func (m *feedMemory) add(caller string, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held += bytes
	m.callers[caller] += bytes
	if m.callers[caller] == 0 {
		delete(m.callers, caller)
	}
	if bytes < 0 && m.freed != nil {
		close(m.freed)
		m.freed = nil
	}
}

// fetch reads some of the transactions up to last, and counts them until the caller releases their
// weight. If there is no room, it returns only a channel to wait for.
func (f *feed) fetch(ctx context.Context, last synod.SeqNo) (read changes, wait <-chan struct{}, err error) {
	m := f.h.feedMemory
	select {
	case m.reading <- struct{}{}:
	case <-ctx.Done():
		return read, nil, ctx.Err()
	}
	defer func() { <-m.reading }()
	wait = m.full(f.caller)
	if wait != nil {
		return read, wait, nil
	}
	read, err = f.h.fetchChanges(f.next, last, f.private)
	fault, isOfFile := errors.AsType[*FileError](f.h.explain(err))
	if isOfFile && fault.file.Start > f.next && fault.file.Start <= last { // the transactions before that file come first
		read, err = f.h.fetchChanges(f.next, fault.file.Start-1, f.private)
	}
	// The horizon can have moved during the read, which then has left transactions out.
	err = cmp.Or(f.h.refuseFeed(f.maps, f.next), err)
	if err != nil {
		return changes{}, nil, err
	}
	m.add(f.caller, weightOf(read.states))
	return read, nil, nil
}

// weightOf returns the memory of transactions whose events are sent one after the other.
func weightOf(states []*state) int64 {
	var sum, largest int64
	for _, s := range states {
		sum += s.size
		largest = max(largest, s.size)
	}
	return sum + eventCopies*largest
}
