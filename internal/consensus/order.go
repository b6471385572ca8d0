package consensus

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Submission is an executed transaction that waits to be ordered.
type Submission struct {
	prepared *apply.Prepared
	result   chan submitted // buffer of one, so that the replica never waits
	id       synod.TxID     // set while raft has its batch
	waits    bool           // the result is sent when it is committed, through waiter
	waiter   waiter
}

type submitted struct {
	id  synod.TxID
	err error
}

func (s *Submission) reply(id synod.TxID, err error) { s.result <- submitted{id, err} }

// newSubmissionPool returns the pool of one replica. A global one would pass channels from one
// synctest bubble to the next, which is fatal.
func newSubmissionPool() *sync.Pool {
	return &sync.Pool{New: func() any {
		return &Submission{result: make(chan submitted, 1), waiter: newWaiter()}
	}}
}

// Submit orders a prepared transaction and returns its ID. It does not wait for the disk, a
// signature or other nodes. The errors are kv.ErrConflict (run the transaction again),
// ErrNotPrimary, ErrTooMuch, ErrFull, ErrTooFewVoters, a *StoreFullError, ErrDropped and ErrStopped, or wrap
// apply.ErrRefused.
// After each of them, nothing was recorded. Submit has no context, because only the replica
// knows the result of a queued transaction.
func (r *Replica) Submit(p *apply.Prepared) (synod.TxID, error) {
	s, err := r.enqueue(p, false, false)
	if err != nil {
		return synod.TxID{}, err
	}
	select {
	case a := <-s.result:
		r.recycle(s)
		return a.id, a.err
	case <-r.done:
		a := s.atTheEnd()
		return a.id, a.err
	}
}

// SubmitAndWait does the same as Submit followed by WaitCommitted. It is cheaper, and the
// replica can sign at once. The status is the final one, or the last known one if ctx ends
// or the replica stops.
func (r *Replica) SubmitAndWait(ctx context.Context, p *apply.Prepared, wantProof bool) (synod.TxID, synod.TxStatus, *Proof, error) {
	s, err := r.enqueue(p, true, wantProof)
	if err != nil {
		return synod.TxID{}, "", nil, err
	}
	x, ended := &s.waiter, ctx.Done()
	for {
		select {
		case a := <-s.result:
			r.recycle(s)
			return r.outcome(a)
		case <-x.done:
			return r.waited(s)
		case <-ended:
			if r.waiters.remove(x) {
				return r.waited(s)
			}
			ended = nil // it is not ordered yet, or already committed
		case <-r.done:
			select {
			case <-x.done: // woken just before the end
				return r.waited(s)
			default:
				return r.outcome(s.atTheEnd())
			}
		}
	}
}

func (r *Replica) outcome(a submitted) (synod.TxID, synod.TxStatus, *Proof, error) {
	if a.err != nil {
		return synod.TxID{}, "", nil, a.err
	}
	return a.id, r.Status(a.id), nil, nil
}

// waited returns the result of a transaction that has waited for its commit.
func (r *Replica) waited(s *Submission) (synod.TxID, synod.TxStatus, *Proof, error) {
	id, proof := s.waiter.id, s.waiter.proof
	r.recycle(s)
	return id, r.Status(id), proof, nil
}

// enqueue adds a transaction to the queue of submissions.
func (r *Replica) enqueue(p *apply.Prepared, waits, wantProof bool) (*Submission, error) {
	if err := p.Refused(); err != nil {
		return nil, err
	}
	if !r.joined.Load() {
		return nil, ErrNotPrimary
	}
	s := r.recycled.Get().(*Submission)
	s.prepared, s.waits, s.waiter.wantProof = p, waits, wantProof
	select {
	case r.submissions <- s: // the usual case, without the lock of done
		return s, nil
	default:
	}
	select {
	case r.submissions <- s:
		return s, nil
	case <-r.done:
		return nil, ErrStopped
	}
}

// recycle makes a completed submission available again.
func (r *Replica) recycle(s *Submission) {
	s.prepared, s.id = nil, synod.TxID{}
	s.waiter = waiter{done: s.waiter.done}
	r.recycled.Put(s)
}

// atTheEnd returns the result after the replica has stopped. The submission may have been
// ordered just before.
func (s *Submission) atTheEnd() submitted {
	select {
	case a := <-s.result:
		return a
	default:
		return submitted{err: ErrStopped}
	}
}

// replyOrdered replies to a submission that raft has accepted, or lets it wait for its
// commit.
func (r *Replica) replyOrdered(s *Submission) {
	if !s.waits || !r.waiters.add(&s.waiter, s.id) {
		s.reply(s.id, nil)
	}
}

// fits reports whether a transaction of size bytes may follow the uncommitted ones. One of any size
// may cross Config.UncommittedBytes. Transactions of governance and of the node may exceed the
// limit by one large transaction. So members can replace an application that writes too much, and
// nodes can join.
func (r *Replica) fits(size uint64, ws *kv.WriteSet) bool {
	before := r.pending - r.settled
	bytes := before + size
	below := r.cfg.UncommittedBytes == 0 || before < r.cfg.UncommittedBytes
	return below && bytes <= uncommittedBytesMax || bytes <= uncommittedBytesMax+apply.EntryMax &&
		slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool {
			return m.Name != tables.Idempotency && tables.Access(m.Name).Category != tables.Application
		})
}

// order orders the first submission and all others that wait. It checks their reads,
// encrypts and hashes their entries, and passes the batch to raft. It sends the results
// when raft has accepted the batch.
func (r *Replica) order(first *Submission) {
	r.batch = append(r.batch[:0], first)
drain:
	for len(r.batch) < batchMax {
		select {
		case s := <-r.submissions:
			r.batch = append(r.batch, s)
		default:
			break drain
		}
	}
	var refused error
	switch {
	case !r.leading || r.failed != nil:
		refused = ErrNotPrimary
	case r.full.Load():
		refused = ErrFull
	case r.handsOver():
		refused = ErrDropped
	}
	if refused != nil {
		for _, s := range r.batch {
			s.reply(synod.TxID{}, refused)
		}
		return
	}

	entries, room := make([]*pb.Entry, 0, len(r.batch)), make([]pb.Entry, len(r.batch))
	taken := r.batch[:0]
	for _, s := range r.batch {
		if s.prepared.ByUser && r.writesWait() {
			s.reply(synod.TxID{}, ErrTooFewVoters)
			continue
		}
		if err := r.checkQuota(s.prepared); err != nil {
			s.reply(synod.TxID{}, err)
			continue
		}
		size := uint64(s.prepared.Size()) //nolint:gosec // a size is not negative
		if !r.fits(size, s.prepared.WriteSet()) {
			s.reply(synod.TxID{}, ErrTooMuch)
			continue
		}
		id := synod.TxID{View: r.view, SeqNo: r.last + 1}
		entry, err := r.cfg.Machine.Order(s.prepared, id)
		if err != nil {
			s.reply(synod.TxID{}, err)
			continue
		}
		r.logged(id, s.prepared.WriteSet(), s.prepared.Size())
		s.id = id
		if s.prepared.ByUser {
			r.byUser = id
		}
		room[len(entries)].Data = entry
		entries = append(entries, &room[len(entries)])
		taken = append(taken, s)
	}
	if len(taken) == 0 {
		return
	}
	r.cadence.ordered()
	r.propose(entries)
	r.ordered.Store(uint64(r.last))
	for _, s := range taken {
		r.replyOrdered(s)
	}
}

func (r *Replica) writesWait() bool { return r.cfg.WritesWait != nil && r.cfg.WritesWait() }

// handsOver reports whether this leader has asked another node to take over. Raft refuses entries
// meanwhile, so none may be ordered. Requests would read it under an ID that another entry gets if
// the hand-over fails.
func (r *Replica) handsOver() bool {
	return r.raft.BasicStatus().LeadTransferee != raft.None
}

// propose passes entries to raft as one message. Raft gives them the positions at which they
// were ordered. checkPlaces verifies this before the entries are written.
func (r *Replica) propose(entries []*pb.Entry) {
	if err := r.raft.Step(&pb.Message{Type: pb.MsgProp.Enum(), From: new(r.cfg.ID), Entries: entries}); err != nil {
		panic(fmt.Sprintf("consensus: raft refused the entries up to %d: %s", r.last, err))
	}
}

// checkPlaces panics unless raft has put every entry at the position in its bytes.
func checkPlaces(entries []*pb.Entry) {
	for _, e := range entries {
		id := synod.TxID{View: synod.View(e.GetTerm()), SeqNo: synod.SeqNo(e.GetIndex())}
		iv := ledger.IV(id)
		if data := e.GetData(); len(data) < ledger.IVAt+len(iv) || !bytes.Equal(data[ledger.IVAt:ledger.IVAt+len(iv)], iv[:]) {
			panic(fmt.Sprintf("consensus: raft put an entry at %s that was made for another place", id))
		}
	}
}

// logged records the next entry of the log.
func (r *Replica) logged(id synod.TxID, ws *kv.WriteSet, size int) {
	r.last = id.SeqNo
	r.pending += uint64(size)                             //nolint:gosec // a size is not negative
	r.tail = append(r.tail, logged{id, ws, uint64(size)}) //nolint:gosec // a size is not negative
}

// undo removes every entry after seqno, because another leader has replaced them.
func (r *Replica) undo(seqno synod.SeqNo) {
	id := r.applied
	for n := len(r.tail); n > 0; n = len(r.tail) {
		if e := r.tail[n-1]; e.id.SeqNo <= seqno {
			id = e.id
			break
		}
		r.pending -= r.tail[n-1].size
		r.tail = r.tail[:n-1]
	}
	if id.SeqNo != seqno {
		panic(fmt.Sprintf("consensus: cannot undo the entries after %d: %s is applied", seqno, r.applied))
	}
	for n := len(r.sigs); n > 0 && r.sigs[n-1].TxID.SeqNo > seqno; n = len(r.sigs) {
		r.sigs = r.sigs[:n-1]
	}
	if r.cadence.lastSigned > seqno {
		r.cadence.lastSigned = r.Committed().SeqNo
		if n := len(r.sigs); n > 0 {
			r.cadence.lastSigned = r.sigs[n-1].TxID.SeqNo
		}
		r.waiters.uncovered(r.cadence.lastSigned)
	}
	if r.change != nil && r.change.seqno > seqno {
		r.change = nil
	}
	r.cfg.Machine.Undo(id)
	r.last = seqno
	r.ordered.Store(uint64(seqno))
}
