package consensus

import (
	"context"
	"runtime"
	"sync/atomic"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/store/tree"
)

// signWorker connects the replica's goroutine with the one that signs. There is one job at a time,
// even if the view changes while a slow signature is being made.
type signWorker struct {
	jobs    chan signJob    // buffer of one
	results chan signResult // buffer of one

	// These fields belong to the replica's goroutine.
	busy     bool // the worker has a job, maybe for an earlier view
	reserved bool // the job is for the current view and has the next seqno, so ordering waits

	count, cost atomic.Int64 // of the signatures that were ordered; cost in nanoseconds
}

// sign starts a signature if one is due. It returns the time until the next check.
func (r *Replica) sign(now time.Time) time.Duration {
	if !r.leading || r.change != nil || r.signer.busy || r.failed != nil || r.last == r.cadence.lastSigned {
		return never
	}
	if wait := r.cadence.dueIn(now, r.last); wait > 0 {
		return wait
	}
	r.startSign()
	return r.sign(now) // a quick signature may have failed, and needs another attempt
}

type signJob struct {
	id   synod.TxID
	root [32]byte
	tree []byte
}

type signResult struct {
	job  signJob
	sig  *tree.Signature
	cost time.Duration
	err  error
}

// startSign makes a signature over all entries of the log, or asks the worker for it. Ordering waits for it.
func (r *Replica) startSign() {
	id := synod.TxID{View: r.view, SeqNo: r.last + 1}
	tree, err := r.cfg.Machine.Tree.Serialise(r.last)
	if err != nil {
		panic("consensus: serialise tree for " + id.String() + ": " + err.Error())
	}
	r.cadence.signStarted()
	r.signer.reserved, r.signer.busy = true, true
	job := signJob{id: id, root: r.cfg.Machine.Tree.Root(), tree: tree}
	if r.cfg.SignsQuickly {
		r.finishSign(r.signTimed(job))
		return
	}
	r.signer.jobs <- job
}

// signaturesEach is the number of slow signatures that a signer makes at the same time, one of
// them on the worker's thread.
const signaturesEach = 2

// runSigner is the signing worker.
func (r *Replica) runSigner() {
	for job := range r.signer.jobs {
		res := r.signTimed(job)
		res.cost *= signaturesEach
		r.signer.results <- res
	}
}

// signTimed stays on one thread, because the thread's CPU time is the cost of a signature. On a busy
// machine, the elapsed time would be longer, and would make commits less frequent.
func (r *Replica) signTimed(job signJob) signResult {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	start := threadTime()
	sig, err := r.cfg.Signer.Sign(job.id, job.root, job.tree)
	return signResult{job: job, sig: sig, cost: threadTime() - start, err: err}
}

// finishSign orders a signature at the seqno that is reserved for it.
func (r *Replica) finishSign(res signResult) {
	r.signer.busy = false
	if !r.signer.reserved {
		return // of a view that this replica no longer leads
	}
	r.signer.reserved = false
	if r.failed != nil {
		return
	}
	r.cadence.budget.spent(res.cost, r.cfg.Now())
	if res.err == nil {
		res.err = r.orderSignature(res.sig)
	}
	if res.err != nil {
		r.cadence.signFailed()
		r.cfg.Logger.LogAttrs(context.Background(), levelFail, "no signature", attrTx(res.job.id), attrErr(res.err))
		return
	}
	r.signer.count.Add(1)
	r.signer.cost.Add(int64(res.cost))
}

// orderSignature adds a signature to the log as the next entry, and passes it to raft.
func (r *Replica) orderSignature(sig *tree.Signature) error {
	if r.handsOver() {
		return ErrDropped
	}
	entry, err := r.cfg.Machine.OrderSignature(sig.WriteSet, sig.TxID)
	if err != nil {
		return err
	}
	r.logged(sig.TxID, sig.WriteSet, 0)
	r.propose([]*pb.Entry{{Data: entry}})
	r.ordered.Store(uint64(r.last))
	r.signedAt(sig)
	return nil
}

// signedAt records an ordered signature. There are no unsigned entries after it.
func (r *Replica) signedAt(sig *tree.Signature) {
	r.sigs = append(r.sigs, pendingSignature{sig, r.pending, r.cadence.began})
	r.cadence.signedAt(sig.TxID.SeqNo)
	r.waiters.covered(sig.TxID.SeqNo)
}
