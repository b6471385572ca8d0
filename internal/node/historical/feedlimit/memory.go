package feedlimit

import (
	"context"
	"runtime"
	"sync"
)

// Memory bounds the transactions that feeds have read and not sent yet. A feed without room waits,
// and its client gets the events later. Callers who hold nothing may use twice the limit, so one
// caller who does not read stops only its own feeds.
type Memory struct {
	limit int64 // bytes; 0 for none
	// reading has a place for each read from the ledger, whose size is known only afterwards.
	reading chan struct{}

	mu      sync.Mutex
	held    int64            // guarded by mu, like all below
	callers map[string]int64 // those who hold something
	freed   chan struct{}    // closed at the next release; nil while nobody waits
}

// NewMemory returns a Memory with a limit in bytes, or 0 for none.
func NewMemory(limit int64) *Memory {
	return &Memory{limit: limit, reading: make(chan struct{}, min(runtime.GOMAXPROCS(0), BehindMax)), callers: map[string]int64{}}
}

// Full returns nil if a caller may read. Otherwise it returns a channel that is closed when that may have changed.
func (m *Memory) Full(caller string) <-chan struct{} {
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

// Add counts bytes for a caller, or releases them if they are negative.
func (m *Memory) Add(caller string, bytes int64) {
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

// Held returns the bytes that all callers hold.
func (m *Memory) Held() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held
}

// BeginRead waits for a turn to read from the ledger. Unless it fails, the caller must call EndRead.
func (m *Memory) BeginRead(ctx context.Context) error {
	select {
	case m.reading <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// EndRead ends the turn that BeginRead has given.
func (m *Memory) EndRead() { <-m.reading }
