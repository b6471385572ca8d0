package filesync

import (
	"testing"
	"time"

	"synod"
)

func TestSnapshotIsDueOnTheLeaderAfterIntervalAndCount(t *testing.T) {
	clock := snapshotClock{interval: time.Minute, countMin: 2, at: time.Unix(0, 0)}
	for _, x := range []struct {
		why                 string
		second              int64
		recorded, committed synod.SeqNo
		leading, due        bool
	}{
		{"too early", 59, 0, 10, true, false},
		{"a follower", 60, 0, 10, false, false},
		{"elected", 61, 0, 10, true, true},
		{"still being written", 200, 0, 12, true, false},
		{"only the snapshot's own entries", 300, 12, 14, true, false},
		{"a write after a long pause", 301, 12, 16, true, true},
		{"a snapshot by count", 350, 500, 600, true, false},
		{"which began a new interval", 409, 500, 600, true, false},
		{"its end", 410, 500, 600, true, true},
	} {
		if due := clock.due(time.Unix(x.second, 0), x.recorded, x.committed, x.leading); due != x.due {
			t.Errorf("%s: due is %v", x.why, due)
		}
	}
}
