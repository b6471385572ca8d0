// Package feedlimit shares a node among its change feeds: how many may be open, and how much memory they may hold.
// It knows nothing of the ledger.
//
// The package starts no goroutine, and is safe for concurrent use.
package feedlimit

import "sync"

const (
	// feedsMax is the maximum number of feeds on a node. Each feed reads the ledger
	// separately.
	feedsMax = 256
	// callerFeedsMax is the maximum number of feeds of one caller. anonymousFeedsMax is the
	// maximum for all callers without an identity together.
	callerFeedsMax    = 32
	anonymousFeedsMax = 128
	// BehindMax is the maximum number of feeds that are far behind, because each of them
	// uses a whole core.
	BehindMax = 8
	// callerBehindMax and anonymousBehindMax are the corresponding limits for one caller,
	// and for callers without an identity.
	callerBehindMax    = 2
	anonymousBehindMax = 4
)

// Counts counts the open feeds. The zero value has none.
type Counts struct {
	mu      sync.Mutex
	all     feedCount             // guarded by mu
	callers map[string]*feedCount // guarded by mu; callers with open feeds
}

type feedCount struct{ open, behind int }

// admits reports whether a caller may open another feed. The caller of admits holds mu.
func (f *Counts) admits(caller string, behind bool) bool {
	open, far := callerFeedsMax, callerBehindMax
	if caller == "" {
		open, far = anonymousFeedsMax, anonymousBehindMax
	}
	own := feedCount{}
	if c := f.callers[caller]; c != nil {
		own = *c
	}
	return f.all.open < feedsMax && own.open < open && (!behind || f.all.behind < BehindMax && own.behind < far)
}

// Enter counts a new feed. It returns false if a limit is reached.
func (f *Counts) Enter(caller string, behind bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.admits(caller, behind) {
		return false
	}
	f.add(caller, 1, behind)
	return true
}

// add changes the counts by n. The caller holds mu.
func (f *Counts) add(caller string, n int, behind bool) {
	if f.callers == nil {
		f.callers = map[string]*feedCount{}
	}
	own := f.callers[caller]
	if own == nil {
		own = &feedCount{}
		f.callers[caller] = own
	}
	f.all.open, own.open = f.all.open+n, own.open+n
	if behind {
		f.all.behind, own.behind = f.all.behind+n, own.behind+n
	}
	if own.open == 0 {
		delete(f.callers, caller)
	}
}

// Leave removes a feed from the counts.
func (f *Counts) Leave(caller string, behind bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.add(caller, -1, behind)
}

// CaughtUp records that a feed is no longer far behind.
func (f *Counts) CaughtUp(caller string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all.behind--
	f.callers[caller].behind--
}

// Admits reports whether Enter would succeed now.
func (f *Counts) Admits(caller string, behind bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.admits(caller, behind)
}

// Open returns the number of feeds, and of those among them that are far behind.
func (f *Counts) Open() (all, behind int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.all.open, f.all.behind
}
