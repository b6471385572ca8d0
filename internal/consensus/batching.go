package consensus

import "runtime"

// batching lets transactions gather while several clients write. Go runs the replica as soon as a
// request wakes it up, before the other requests that are ready. So nearly every transaction would
// be a proposal, a message and an append of its own.
//
// After a batch, the replica accepts no transactions until all goroutines that were ready have had
// their turn. If there are none, this takes no time. Another goroutine waits for that, because
// the replica must remain free for heartbeats, however long the queue for the processors is.
type batching struct {
	pause, resume chan struct{} // each with a buffer of one
	paused        bool
	crowded       int // batches of one transaction after which the pauses end
}

// crowdedFor is how many batches without company end the pauses. A lone client gains nothing by them.
const crowdedFor = 8

func newBatching() batching {
	return batching{pause: make(chan struct{}, 1), resume: make(chan struct{}, 1)}
}

// ordered begins a pause after a batch of n transactions, if clients write at the same time.
func (b *batching) ordered(n int) {
	if b.crowded = max(b.crowded-1, 0); n > 1 {
		b.crowded = crowdedFor
	}
	if b.crowded > 0 && n < batchMax {
		b.paused = true
		b.pause <- struct{}{}
	}
}

// run ends each pause. It returns when pause is closed.
func (b *batching) run() {
	for range b.pause {
		runtime.Gosched()
		b.resume <- struct{}{}
	}
}
