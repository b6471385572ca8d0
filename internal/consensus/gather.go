package consensus

import "time"

const (
	// gatherMax is the longest time for which a signature is delayed so that more requests can
	// share it.
	gatherMax = 10 * time.Millisecond
	// crowdMin is the number of waiting requests from which a signature waits longer for them. So
	// many keep the processors busy, and each further signature delays them more than the wait does.
	crowdMin = 12
	// While a crowd is never whole, signatures wait longer for only crowdTries of crowdCycle commits.
	crowdTries, crowdCycle = 3, 24
)

// gather returns the time until which a signature is delayed, so that more of the waiting
// requests can share it. Clients that the last commits answered may soon write again. So
// the signature waits while fewer requests wait than at that time, new transactions still
// arrive, and less time has passed than a commit takes. It also waits for a commit in
// progress that answers more than twice as many requests.
func (r *Replica) gather(waiting int64) time.Time {
	s := &r.signer
	pause, total := s.round/4, s.round
	if s.patient() {
		pause, total = min(s.round, gatherMax/2), min(3*s.round, gatherMax)
	}
	until, most := s.lastOrdered.Add(pause), s.firstPending.Add(total)
	switch covered := r.waiters.count.Load() - r.waiters.unsigned.Load(); {
	case covered > 2*waiting:
		return most
	case waiting >= s.group:
		return time.Time{}
	}
	if most.Before(until) {
		return most
	}
	return until
}

// patient reports whether a signature waits for a whole crowd of clients. That helps clients that
// write again when they have their answer. It only delays requests that arrive at their own pace.
func (s *signState) patient() bool { return s.group >= crowdMin && s.missed%crowdCycle < crowdTries }

// answers records how many requests waited when a commit answered some, and how many still do.
func (s *signState) answers(waited, left int64) {
	s.group = max(waited, 7*s.group/8)
	if s.missed++; left <= waited/16 {
		s.missed = 0
	}
}

// tookRound records the time from the start of a signature to its commit.
func (s *signState) tookRound(d time.Duration) {
	d = min(d, gatherMax)
	if s.round == 0 {
		s.round = d
	}
	s.round = (7*s.round + d) / 8
}
