package ledgerapp

import (
	"errors"
	"time"

	"synod"
	"synod/app"
)

// firstStride is the distance from the end of a range at which a search for a time looks first. It then goes back in
// growing strides, so that the cost of a recent time does not follow the length of the ledger.
const firstStride = 1024

// timedKey lists the entries that have a time. Nodes of 0.3.0 wrote entries without one.
var timedKey = []byte("t")

// timeSearch is a binary search for the first entry whose time is not before a second. Between two resets, the times of
// entries never fall.
type timeSearch struct {
	// first returns the first entry from..to, with its time. The entry is 0 if there is none.
	first func(from, to synod.SeqNo) (synod.SeqNo, seconds, error)
	since seconds
	// The entries before low are earlier. best is the first entry from high on, and is not earlier.
	low, high, best synod.SeqNo
}

// firstSince returns the first entry from start on whose time is not before t, or last + 1 if there is none up to last.
// No reset may follow start up to last.
func (l *ledger) firstSince(c *app.Context, t time.Time, start, last synod.SeqNo) (synod.SeqNo, error) {
	if t.After(time.Unix(secondsMax, 0)) {
		return last + 1, nil
	}
	first := func(from, to synod.SeqNo) (synod.SeqNo, seconds, error) { return l.firstTimed(c, from, to) }
	return (&timeSearch{first: first, since: secondsFrom(t)}).run(start, last)
}

func (l *ledger) firstTimed(c *app.Context, from, to synod.SeqNo) (synod.SeqNo, seconds, error) {
	found, err := l.byMetadata.Find(c, timedKey, from, to, 1)
	if err != nil || len(found) == 0 {
		return 0, 0, err
	}
	states, err := c.ReadHistory(found, 0)
	if err != nil {
		return 0, 0, err
	}
	value, ok := states[0].Get(metadataMap, onlyKey)
	if !ok {
		return 0, 0, synod.Errorf(500, synod.CodeInternalError, "Transaction %s has no time, although the index lists it.", states[0].ID())
	}
	return found[0], decodeMetadata(value).time, nil
}

func (s *timeSearch) run(start, last synod.SeqNo) (synod.SeqNo, error) {
	s.low, s.high, s.best = start, last+1, last+1
	if start > 1 && start <= last {
		// Each later page of a list begins with an entry that is late enough. If this look fails, the others tell why.
		_ = s.look(start)
	}
	for stride := synod.SeqNo(firstStride); s.low < s.high; stride = min(4*stride, last) {
		err := s.lookNear(s.high - min(stride, (s.high-s.low+1)/2))
		if err != nil {
			return 0, err
		}
	}
	return s.best, nil
}

// lookNear looks at a transaction. If its ledger file is missing or damaged, the entry that is searched may still be in
// another file. So lookNear then tries places on both sides, ever closer to the ends of what is left.
func (s *timeSearch) lookNear(at synod.SeqNo) error {
	fault := s.look(at)
	if !errors.As(fault, new(fileFault)) {
		return fault
	}
	for above, below := at, at; above < s.high-1 || below > s.low; {
		above += (s.high - above) / 2
		below -= (below - s.low + 1) / 2
		for _, other := range []synod.SeqNo{above, below} {
			err := s.look(other)
			if !errors.As(err, new(fileFault)) {
				return err
			}
		}
	}
	return fault
}

// look reads the first entry from a transaction on, and narrows the search.
func (s *timeSearch) look(at synod.SeqNo) error {
	entry, its, err := s.first(at, s.high-1)
	switch {
	case err != nil:
		return err
	case entry == 0:
		s.high = at
	case its < s.since:
		s.low = entry + 1
	default:
		s.high = at
		s.best = entry
	}
	return nil
}
