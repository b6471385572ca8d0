package httpd

import (
	"sync"
	"time"
)

// Account counts the bytes that one party has reserved in a Budget: a session, or all other
// nodes. A first part is free. A nil Account counts nothing.
type Account struct {
	budget *Budget
	free   int64
	end    func() // closes the party's connection, if it has one

	mu       sync.Mutex
	bytes    int64 // guarded by mu
	priority bool  // guarded by mu: it holds memory for priority requests
}

// Account returns a new Account with free bytes that do not count. b may be nil.
func (b *Budget) Account(free int64) *Account { return &Account{budget: b, free: free} }

// Reserve reserves n bytes for a request that already has own bytes. It reports whether the
// budget had room for them. priority is the result of HasPriority for the request.
func (a *Account) Reserve(n, own int64, priority bool) bool {
	if a == nil || a.budget == nil || n == 0 {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if more := a.notFree(n); more > 0 {
		if !a.budget.reserve(more, own, priority) && !(priority && a.budget.pushOut(a, more, own)) {
			a.budget.refused.Add(1)
			return false
		}
		if priority && !a.priority && a.end != nil {
			a.priority = true
			a.budget.note(a)
		}
	}
	a.bytes += n
	return true
}

// note records since when a party holds memory for priority requests.
func (b *Budget) note(a *Account) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.priority[a] = time.Now()
}

func (b *Budget) forget(a *Account) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.priority, a)
}

// pushOut makes room for a priority request by closing other connections. Any client can send
// priority requests. So a party that holds this memory for a long time must give it up, the
// oldest one first.
func (b *Budget) pushOut(a *Account, n, own int64) bool {
	for end := time.Now().Add(pushMax); time.Now().Before(end); time.Sleep(roomInterval) {
		if !b.endOldest(a) {
			return b.reserve(n, own, true)
		}
		if b.reserve(n, own, true) {
			return true
		}
	}
	return false
}

// endOldest closes the connection that has held memory for priority requests for the longest
// time, but not that of one party. It returns false if no connection is old enough.
func (b *Budget) endOldest(but *Account) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	var oldest *Account
	for a, since := range b.priority {
		if a != but && time.Since(since) >= b.quick && (oldest == nil || since.Before(b.priority[oldest])) {
			oldest = a
		}
	}
	if oldest == nil {
		return false
	}
	delete(b.priority, oldest)
	oldest.end()
	return true
}

// Add reserves n bytes even if the budget is full, for error responses. A negative n releases
// bytes.
func (a *Account) Add(n int64) {
	if a == nil || a.budget == nil || n == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.budget.held.Add(a.notFree(n))
	a.bytes += n
	if a.priority && a.bytes <= a.free {
		a.priority = false
		a.budget.forget(a)
	}
}

// notFree returns the part of n more bytes that counts in the budget. The caller holds the
// lock.
func (a *Account) notFree(n int64) int64 {
	return max(a.bytes+n-a.free, 0) - max(a.bytes-a.free, 0)
}

// Release releases n reserved bytes.
func (a *Account) Release(n int64) { a.Add(-n) }

// close releases all remaining bytes.
func (a *Account) close() {
	if a == nil {
		return
	}
	a.mu.Lock()
	n := a.bytes
	a.mu.Unlock()
	a.Release(n)
}

// large reports whether the party holds more than its free part.
func (a *Account) large() bool {
	if a == nil || a.budget == nil {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.bytes > a.free
}
