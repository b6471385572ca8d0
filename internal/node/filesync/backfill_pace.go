package filesync

import (
	"time"

	"synod"
)

const (
	// backfillRateBusy limits the pauses of a busy node to a second for so many bytes. A slower read has
	// waited for another node, and has used little of this one.
	backfillRateBusy = 16 << 20
	// A node is busy if its ledger has grown by more than busyEntries in the last busyPeriod.
	busyEntries = 50
	busyPeriod  = 250 * time.Millisecond
)

// pacer leaves disk and network to new entries, when there are many: it pauses as long as the work
// has taken. So the rate follows what the machine can do.
type pacer struct {
	looked time.Time   // the beginning of the present period
	last   synod.SeqNo // the ledger's last entry at that time
	busy   bool        // in the period before
	next   time.Time   // when the next bytes may be read
}

// pause returns how long to wait after some bytes were read. last is the ledger's last entry.
func (p *pacer) pause(now time.Time, last synod.SeqNo, bytes int64) time.Duration {
	if passed := now.Sub(p.looked); passed >= busyPeriod {
		p.busy = float64(last)-float64(p.last) > busyEntries*float64(passed)/float64(busyPeriod)
		p.looked, p.last = now, last
	}
	if bytes == 0 {
		return 0 // the time counts for the next bytes
	}
	var pause time.Duration
	if p.busy {
		pause = min(now.Sub(p.next), time.Duration(bytes)*time.Second/backfillRateBusy)
	}
	p.next = now.Add(pause)
	return pause
}
