package consensus

import "time"

const (
	// gatherMax is the longest time for which gather delays a signature.
	gatherMax = 10 * time.Millisecond
	// longWaitMin is the number of expected requests from which gather uses its long limits. So many
	// clients keep the CPUs busy, and a second signature would delay them more than the wait does.
	longWaitMin = 12
	// After longWaitTries misses in a row, gather returns to its short limits. It tries the long
	// ones again after every longWaitCycle misses, and after any commit that is not a miss.
	longWaitTries, longWaitCycle = 3, 24
)

// gather returns the time until which a signature waits, so that more requests share it. waiting is
// the number of requests that wait for the commit of unsigned entries.
//
// Clients that got their responses from one commit often write again at once. Without a delay, the
// first of them would get a signature of its own, and the others would wait for a second one. So a
// signature waits until no transaction has come for idle, or total has passed since the oldest unsigned
// entry. It does not wait once as many requests wait as are expected, as is the case of a lone client.
//
// The limits follow from the latency L of a commit. waitsLong selects them:
//
//	        idle                 total
//	short   L/4                  L
//	long    min(L, gatherMax/2)  min(3L, gatherMax)
func (c *cadence) gather(waiting int64) time.Time {
	if waiting >= c.commits.expected {
		return time.Time{}
	}
	latency := c.commits.latency
	idle, total := latency/4, latency
	if c.commits.waitsLong() {
		idle, total = min(latency, gatherMax/2), min(3*latency, gatherMax)
	}
	until, latest := c.lastOrdered.Add(idle), c.firstUnsigned.Add(total)
	if latest.Before(until) {
		return latest
	}
	return until
}

// commitStats is what gather knows of recent commits.
type commitStats struct {
	// latency is the moving average of the time from the start of a signature to its commit. It is
	// gatherMax at most.
	latency time.Duration
	// expected is the peak number of requests that waited at a commit. It falls by an eighth with
	// each commit that wakes a request.
	expected int64
	// misses counts the commits in a row that left more than a sixteenth of the requests waiting.
	// Requests then arrive independently of responses, and a long wait only adds latency.
	misses int
}

// waitsLong reports whether gather uses its long limits.
func (s *commitStats) waitsLong() bool {
	return s.expected >= longWaitMin && s.misses%longWaitCycle < longWaitTries
}

// woke records a commit that woke requests: how many waited before it, and how many still do.
func (s *commitStats) woke(waited, left int64) {
	s.expected = max(waited, 7*s.expected/8)
	if s.misses++; left <= waited/16 {
		s.misses = 0
	}
}

// took records the time from the start of a signature to its commit.
func (s *commitStats) took(d time.Duration) {
	d = min(d, gatherMax)
	if s.latency == 0 {
		s.latency = d
	}
	s.latency = (7*s.latency + d) / 8
}
