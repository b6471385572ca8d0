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
		if s.signed(synod.SeqNo(seqno), false) {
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
	if s.signed(100, false) {
		t.Error("a regular snapshot is due, though the ledger has not grown")
	}
	if s.asked = 101; !s.signed(102, false) {
		t.Error("a requested snapshot is not due")
	}
}

// TestFilesOfADayFollowItsBytes writes 100 entries a second for a day, with files of 128 MiB.
func TestFilesOfADayFollowItsBytes(t *testing.T) {
	const fileBytes, seconds = 128 << 20, 24 * 60 * 60
	for _, c := range []struct {
		entryBytes       int
		stateBytes       int64
		backupEvery      int // seconds between two requests to end the file
		files, snapshots int
	}{
		{entryBytes: 300, files: 19, snapshots: 19},
		{entryBytes: 1000, files: 64, snapshots: 64},
		{entryBytes: 1000, stateBytes: 70 << 20, files: 64, snapshots: 32},
		{entryBytes: 1000, stateBytes: 1000 << 20, files: 64, snapshots: 4},
		{entryBytes: (1000 + 2200) / 2, files: 102, snapshots: 102}, // each write has its own signature
		{entryBytes: 300, backupEvery: 3600, files: 24, snapshots: 12},
	} {
		chunks, s := &chunker{threshold: fileBytes}, &schedule{perFile: fileBytes}
		s.size.Store(c.stateBytes)
		var files, snapshots int
		var signature synod.SeqNo
		for second := 1; second <= seconds; second++ {
			signature += 100
			s.grown += int64(100 * c.entryBytes)
			chunks.added(signature-1, 100*c.entryBytes, false, false, c.backupEvery > 0 && second%c.backupEvery == 0)
			ends := chunks.due()
			if s.signed(signature, ends) {
				snapshots++
				ends = true
			}
			chunks.added(signature, 0, false, ends, false)
			if chunks.commit(signature) {
				files++
			}
		}
		if files != c.files || snapshots != c.snapshots {
			t.Errorf("%+v: got %d files and %d snapshots", c, files, snapshots)
		}
	}
}
