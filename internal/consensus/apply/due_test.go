package apply

import (
	"testing"

	"synod"
)

// snapshotsOf writes new keys, with a signature after each thousand. It returns the number of
// snapshots, their bytes together, and the bytes of the last one.
func snapshotsOf(keys int) (count int, all, last int64) {
	const entryBytes, rowBytes = 257, 72
	s := &schedule{every: 10_000}
	for seqno := 1000; seqno <= keys; seqno += 1000 {
		s.grown += 1000 * entryBytes
		if s.signed(synod.SeqNo(seqno)) {
			last = int64(seqno) * rowBytes
			s.size.Store(last)
			count, all = count+1, all+last
		}
	}
	return count, all, last
}

func TestSnapshotsGrowWithTheState(t *testing.T) {
	if count, _, _ := snapshotsOf(100_000); count != 10 {
		t.Errorf("%d snapshots of a small state, want one for each 10,000 entries", count)
	}
	for _, keys := range []int{1_000_000, 10_000_000, 100_000_000} {
		_, all, last := snapshotsOf(keys)
		if state := int64(keys) * 72; all > 4*state || last < state/2 {
			t.Errorf("a state of %d bytes: the snapshots have %d together, and the last has %d", state, all, last)
		}
	}
}

func TestRequestedSnapshotOfALargeState(t *testing.T) {
	s := &schedule{every: 10}
	s.size.Store(1 << 30)
	if s.signed(100) {
		t.Error("a regular snapshot is due, though the ledger has not grown")
	}
	if s.asked = 101; !s.signed(102) {
		t.Error("a requested snapshot is not due")
	}
}
