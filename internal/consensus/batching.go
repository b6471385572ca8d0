package consensus

import "runtime"

// batching makes batches larger while several clients write. Go runs the replica as soon as a
// request wakes it up, before the other requests that are ready. So nearly every transaction would
// be a proposal, a message and an append of its own.
//
// After a batch, the replica therefore pauses: it accepts no transactions until all goroutines that
// were ready have run. There is no timer; if none is ready, the pause ends at once. Another goroutine
// waits for that, because the replica must remain free for heartbeats, however busy the CPUs are.
//
// A lone client would gain nothing. So pauses begin with a batch of two or more transactions, and
// end after singlesMax batches in a row of only one. No pause follows a full batch.
type batching struct {
	pause, resume chan struct{} // each with a buffer of one
	paused        bool
	singlesLeft   int // batches of one transaction until the pauses end
}

const singlesMax = 8

func newBatching() batching {
	return batching{pause: make(chan struct{}, 1), resume: make(chan struct{}, 1)}
}

// concurrent reports whether one of the last singlesMax batches had several transactions.
func (b *batching) concurrent() bool { return b.singlesLeft > 0 }

// ordered begins a pause after a batch of n transactions, if clients write at the same time.
func (b *batching) ordered(n int) {
	if b.singlesLeft = max(b.singlesLeft-1, 0); n > 1 {
		b.singlesLeft = singlesMax
	}
	if b.concurrent() && n < batchMax {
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
