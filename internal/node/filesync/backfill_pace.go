package filesync

import (
	"time"

	"synod"
)

const (
	// backfillRateBusy is the maximum number of bytes of earlier ledger files that a busy node reads in
	// a second. This is a seventh of a network of 1 Gbit/s, and less than a tenth of a CPU.
	backfillRateBusy = 16 << 20
	// A node is busy if its ledger has grown by more than busyEntries in the last busyPeriod.
	busyEntries = 50
	busyPeriod  = 250 * time.Millisecond
)

// pacer leaves disk and network to new entries, when there are many.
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
	if !p.busy {
		return 0
	}
	if p.next.Before(now) {
		p.next = now
	}
	p.next = p.next.Add(time.Duration(bytes) * time.Second / backfillRateBusy)
	return p.next.Sub(now)
}
