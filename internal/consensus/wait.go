package consensus

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"synod"
)

// waiters has the requests that wait for their commit.
type waiters struct {
	count atomic.Int64

	mu      sync.Mutex
	list    []*waiter   // guarded by mu, sorted by seqno
	passed  synod.SeqNo // guarded by mu: waiters up to here were notified
	stopped bool        // guarded by mu
	proofs  int         // guarded by mu: number of waiters that want a proof
	signed  synod.SeqNo // guarded by mu: the newest ordered signature

	unsigned atomic.Int64 // waiters for entries that no signature covers yet; changed under mu
}

type waiter struct {
	id        synod.TxID
	wantProof bool
	proof     *Proof        // the replica's goroutine sets it before it signals done
	done      chan struct{} // buffer of one; signalled when the commit reaches id.SeqNo or the replica stops
	gaveUp    bool          // guarded by waiters.mu: must not be added any more
}

func newWaiter() waiter { return waiter{done: make(chan struct{}, 1)} }

// start sets the seqno that is already committed.
func (w *waiters) start(seqno synod.SeqNo) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.passed = seqno
}

// covered records the newest ordered signature.
func (w *waiters) covered(seqno synod.SeqNo) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.signed = seqno
	w.unsigned.Store(0)
}

// uncovered records that the signatures after seqno were undone.
func (w *waiters) uncovered(seqno synod.SeqNo) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.signed = min(w.signed, seqno)
	w.unsigned.Store(int64(len(w.list) - w.place(w.signed+1)))
}

// place returns the index of the first waiter for a seqno, or the index where it would be.
func (w *waiters) place(seqno synod.SeqNo) int {
	i, _ := slices.BinarySearchFunc(w.list, seqno, func(x *waiter, s synod.SeqNo) int {
		if x.id.SeqNo < s {
			return -1
		}
		return 1
	})
	return i
}

// add registers a waiter for a transaction. It returns false if the result is already
// known, or if the waiter has given up.
func (w *waiters) add(x *waiter, id synod.TxID) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped || x.gaveUp || id.SeqNo <= w.passed {
		return false
	}
	x.id = id
	w.list = slices.Insert(w.list, w.place(id.SeqNo+1), x)
	w.count.Add(1)
	if x.id.SeqNo > w.signed {
		w.unsigned.Add(1)
	}
	if x.wantProof {
		w.proofs++
	}
	return true
}

// remove removes a waiter that gives up. It returns false if the waiter is not in the list.
// A waiter that is not in the list yet will not be added.
func (w *waiters) remove(x *waiter) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	x.gaveUp = true
	for i := w.place(x.id.SeqNo); i < len(w.list) && w.list[i].id.SeqNo == x.id.SeqNo; i++ {
		if w.list[i] == x {
			w.list = slices.Delete(w.list, i, i+1)
			w.gone(x)
			return true
		}
	}
	return false
}

func (w *waiters) gone(x *waiter) {
	w.count.Add(-1)
	if x.id.SeqNo > w.signed && w.unsigned.Load() > 0 {
		w.unsigned.Add(-1)
	}
	if x.wantProof {
		w.proofs--
	}
}

// wantingProof returns the waiters up to seqno that want a proof.
func (w *waiters) wantingProof(seqno synod.SeqNo) []*waiter {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.proofs == 0 {
		return nil
	}
	var list []*waiter
	for _, x := range w.list[:w.place(seqno+1)] {
		if x.wantProof {
			list = append(list, x)
		}
	}
	return list
}

// committed notifies the waiters up to seqno and returns their number.
func (w *waiters) committed(seqno synod.SeqNo) (woken int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.passed = seqno
	n := w.place(seqno + 1)
	w.wake(n)
	return n
}

// stop notifies all waiters.
func (w *waiters) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
	w.wake(len(w.list))
}

// wake notifies the first n waiters.
func (w *waiters) wake(n int) {
	for _, x := range w.list[:n] {
		w.gone(x)
		x.done <- struct{}{}
	}
	w.list = slices.Delete(w.list, 0, n)
}

// WaitCommitted waits until the service's commit reaches the transaction, and returns its
// final status: TxCommitted or TxInvalid. With wantProof it also returns the proof of a
// committed transaction. The proof is nil if the transaction was committed before the call,
// and must then be read from the ledger. The error is ctx's, or ErrStopped.
func (r *Replica) WaitCommitted(ctx context.Context, id synod.TxID, wantProof bool) (synod.TxStatus, *Proof, error) {
	x := newWaiter()
	x.wantProof = wantProof
	if r.waiters.add(&x, id) {
		r.poke()
		select {
		case <-x.done:
		case <-ctx.Done():
			r.waiters.remove(&x)
			return "", nil, ctx.Err()
		}
	}
	status := r.Status(id)
	if status != synod.TxCommitted && status != synod.TxInvalid {
		return "", nil, ErrStopped
	}
	return status, x.proof, nil
}

// Interest tells the replica that a client has asked for the status of an uncommitted
// transaction. The next signature is then made earlier.
func (r *Replica) Interest() { r.cadence.polled.Store(true); r.poke() }

// poke wakes up the replica's goroutine.
func (r *Replica) poke() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}
