package filesync

import (
	"testing"
	"time"

	"synod"
)

func TestBackfillIsSlowedOnlyWhileTheLedgerGrowsFast(t *testing.T) {
	const read = 2 * time.Millisecond // of one part, so 500 MB/s
	var p pacer
	now, last := time.Now(), 1e6
	for _, x := range []struct{ writes, least, most float64 }{{0, 499, 501}, {1000, 249, 251}, {100, 499, 501}, {300, 249, 251}} {
		parts := 0.0
		for range 2 { // the change takes effect in the first second
			parts = 0
			for end := now.Add(time.Second); now.Before(end); parts++ {
				took := read + p.pause(now, synod.SeqNo(last), chunkPart)
				now, last = now.Add(took), last+x.writes*took.Seconds()
			}
		}
		if parts < x.least || parts > x.most {
			t.Errorf("at %v writes a second: got %v MB/s, want %v to %v", x.writes, parts, x.least, x.most)
		}
	}
}
