package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/base/shortage"
)

// diskOp is a job for the storage goroutine: entries to append, or chunks to rename as
// committed.
type diskOp struct {
	entries   []*pb.Entry
	responses []*pb.Message // for raft, when the entries are on disk
	committed synod.SeqNo   // rename the chunks that end at or before it; 0: none
}

// storedOp is the storage goroutine's response to one or more appends.
type storedOp struct {
	ops       int
	responses []*pb.Message
	err       error
}

// syncGap is the pause of the storage goroutine after a sync. It then syncs all that has come.
// Urgent entries (cadence.urgent), a half-full queue and the commit of a chunk end the pause. A sync
// costs more CPU time than several transactions, and nothing is committed before the next signature.
// The price is that followers show a write later, because they wait until a quorum has stored it.
const syncGap = 20 * time.Millisecond

// requestSync ends the storage goroutine's pause between two syncs.
func (r *Replica) requestSync() {
	select {
	case r.syncNow <- struct{}{}:
	default:
	}
}

// runStorage is the storage goroutine. It writes all waiting appends with one
// fdatasync: here a write becomes durable on this node. While the disk is full, it
// waits. After any other error it writes nothing more.
func (r *Replica) runStorage() {
	var failed error
	gap := time.NewTimer(0)
	defer gap.Stop()
	for op := range r.disk {
		select {
		case <-r.syncNow:
		case <-gap.C:
		}
		batch := []diskOp{op}
	drain:
		for len(batch) < diskMax {
			select {
			case next, ok := <-r.disk:
				if !ok {
					break drain
				}
				batch = append(batch, next)
			default:
				break drain
			}
		}
		if failed == nil {
			failed = r.writeWhole(batch)
		}
		gap.Reset(syncGap)
		done := storedOp{err: failed}
		for _, op := range batch {
			if op.committed == 0 {
				done.ops++
				done.responses = append(done.responses, op.responses...)
			}
		}
		if done.ops > 0 || failed != nil {
			r.stored <- done
		}
	}
}

// fullRetry is the pause between attempts to write to a full disk.
const fullRetry = 200 * time.Millisecond

// writeWhole calls write, and repeats it during a shortage, such as a full disk. Meanwhile no entry is
// lost, and no new transaction is ordered. It returns every other error at once. It returns
// the error of a shortage only if the replica ends, or if the log is no longer usable.
func (r *Replica) writeWhole(batch []diskOp) error {
	for wasDisk := false; ; {
		err := r.write(batch)
		r.cfg.Pauses.Record(context.Background(), "ledger", err)
		cause := shortage.Cause(err)
		if cause == nil || !r.cfg.Log.Usable() {
			if r.full.Swap(false) && err == nil && wasDisk {
				r.cfg.Logger.LogAttrs(context.Background(), levelInfo, "disk has free space again; accepting transactions")
			}
			return err
		}
		if !r.full.Swap(true) {
			wasDisk = errors.Is(cause, shortage.ErrDisk)
			if wasDisk {
				r.cfg.Logger.LogAttrs(context.Background(), levelFail,
					"disk full; refusing transactions until there is free space", attrErr(err))
			}
			r.Transfer() // to a node that has room
		}
		select {
		case <-r.ending:
			return err
		case <-time.After(fullRetry):
		}
	}
}

func (r *Replica) write(batch []diskOp) error {
	var entries []*pb.Entry
	var committed synod.SeqNo
	for _, op := range batch {
		// Entries of a new leader may replace some of the waiting entries.
		if n := len(entries); n > 0 && len(op.entries) > 0 && op.entries[0].GetIndex() != entries[n-1].GetIndex()+1 {
			if err := r.appendEntries(entries); err != nil {
				return err
			}
			entries = nil
		}
		entries = append(entries, op.entries...)
		committed = max(committed, op.committed)
	}
	if err := r.appendEntries(entries); err != nil {
		return err
	}
	if committed > 0 {
		if err := r.cfg.Log.Commit(committed); err != nil {
			return fmt.Errorf("rename ledger chunks up to %d: %w", committed, err)
		}
	}
	return nil
}

func (r *Replica) appendEntries(entries []*pb.Entry) error {
	if len(entries) == 0 {
		return nil
	}
	if err := r.store.append(entries); err != nil {
		return fmt.Errorf("write ledger entries from %d: %w", entries[0].GetIndex(), err)
	}
	return nil
}

// abdicate asks another voter to start an election at once, because this node can no longer
// write. If that voter lacks committed entries, it loses the election, and another voter
// can win the next one.
func (r *Replica) abdicate() {
	if to := r.successor(false, func(uint64) bool { return true }); to != 0 {
		r.sendNow(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: new(r.cfg.ID), To: new(to), Term: new(uint64(r.view))})
	}
}

// finishStore reports to raft that entries are on disk. After a failed write the replica fails.
func (r *Replica) finishStore(op storedOp) {
	r.onDisk -= op.ops
	if op.err != nil {
		r.abdicate()
		r.failed = op.err
		return
	}
	r.deliver(op.responses)
}
