package consensus

import (
	"context"
	"runtime"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/store/tree"
)

// signState has the data for the timing of signatures. It belongs to the replica's
// goroutine.
type signState struct {
	lastSigned   synod.SeqNo // newest ordered signature
	firstPending time.Time   // when the oldest unsigned entry was ordered
	lastOrdered  time.Time   // when the newest entry was ordered
	cost         time.Duration
	credit       time.Duration // processor time that signing may use now
	refilled     time.Time
	notBefore    time.Time     // no signature before this time, after a failure
	group        int64         // recent number of requests that waited when a commit answered some; decreases slowly
	missed       int           // commits since a crowd was last gathered whole; see patient
	began        time.Time     // when the newest signature was started
	round        time.Duration // average time from the start of a signature to its commit
	busy         bool          // the worker has a job, maybe for an earlier view
}

// never is the waiting time if no signature is due.
const never = time.Hour

// noteOrdered records the time of the new entries.
func (r *Replica) noteOrdered() {
	now := r.cfg.Now()
	r.signer.lastOrdered = now
	if r.signer.firstPending.IsZero() {
		r.signer.firstPending = now
	}
}

// sign starts a signature if one is due. Otherwise it returns the time until the next
// check.
func (r *Replica) sign(now time.Time) time.Duration {
	wait := r.dueIn(now, r.waiters.unsigned.Load())
	if wait <= 0 {
		r.startSign()
		return never
	}
	return wait
}

// dueIn returns the time until a signature is due. waiting is the number of requests that
// wait for the commit of unsigned entries. A signature is due when the limits for count or
// delay are reached, when a request waits for its commit, or after a short time without new
// transactions. In the last two cases, signing may only use its share of a core. There is
// one job at a time, even if the view changes while a slow signature is being made.
func (r *Replica) dueIn(now time.Time, waiting int64) time.Duration {
	if !r.leading || r.change != nil || r.signer.busy || r.failed != nil || r.last == r.signer.lastSigned {
		return never
	}
	if wait := r.signer.notBefore.Sub(now); wait > 0 {
		return wait
	}
	unsigned := int(r.last - r.signer.lastSigned)
	overdue := r.signer.firstPending.Add(r.cfg.SignatureDelay).Sub(now)
	if unsigned >= r.cfg.SignatureTxCount || overdue <= 0 {
		return 0
	}
	wait, share := time.Duration(0), time.Duration(signingShare)
	switch {
	case waiting > 0:
		share, wait = awaitedShare, r.gather(waiting).Sub(now)
	case !r.interest.Load():
		wait = r.signer.lastOrdered.Add(r.cfg.Quiet).Sub(now)
		if r.batching.crowded > 0 {
			wait = max(wait, r.signer.began.Add(crowdedGap).Sub(now))
		}
	}
	return min(max(wait, r.signer.affordable(now, share)), overdue)
}

// affordable returns the time until signing may use the processor time of another
// signature. It may use 1/share of a core.
func (s *signState) affordable(now time.Time, share time.Duration) time.Duration {
	if s.cost == 0 {
		return 0
	}
	s.credit += now.Sub(s.refilled) / share
	s.credit = min(s.credit, signingBurst*s.cost)
	s.refilled = now
	return (s.cost - s.credit) * share
}

// spent subtracts the cost of a signature.
func (s *signState) spent(cost time.Duration, now time.Time) {
	if s.cost == 0 {
		s.cost, s.credit, s.refilled = cost, signingBurst*cost, now
	}
	s.cost = (7*s.cost + cost) / 8
	// The limits for count and delay can force signatures that exceed the share. Later
	// requests wait for the cost of one of them at most.
	s.credit = max(s.credit-cost, -s.cost)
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

// nextSignature returns the job for a signature over all entries of the log.
func (r *Replica) nextSignature() signJob {
	id := synod.TxID{View: r.view, SeqNo: r.last + 1}
	tree, err := r.cfg.Machine.Tree.Serialise(r.last)
	if err != nil {
		panic("consensus: serialise tree for " + id.String() + ": " + err.Error())
	}
	r.signer.began = r.cfg.Now()
	r.interest.Store(false)
	return signJob{id: id, root: r.cfg.Machine.Tree.Root(), tree: tree}
}

// startSign asks the worker for the next signature. Ordering waits for it.
func (r *Replica) startSign() {
	r.signing, r.signer.busy = true, true
	r.toSign <- r.nextSignature()
}

// noSignature delays the next attempt after a failed signature.
func (r *Replica) noSignature(id synod.TxID, err error) {
	r.signer.notBefore = r.cfg.Now().Add(signRetry)
	r.cfg.Logger.LogAttrs(context.Background(), levelFail, "no signature", attrTx(id), attrErr(err))
}

// signaturesEach is the number of signatures that a signer makes at the same time, one of
// them on the worker's thread.
const signaturesEach = 2

// runSigner is the signing worker. It has its own thread, because the thread's processor
// time is the cost of a signature. On a busy machine, the elapsed time would be longer, and
// would make commits less frequent.
func (r *Replica) runSigner() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for job := range r.toSign {
		start := threadTime()
		sig, err := r.cfg.Signer.Sign(job.id, job.root, job.tree)
		r.signatures <- signResult{job: job, sig: sig, cost: signaturesEach * (threadTime() - start), err: err}
	}
}

// finishSign orders a signature of the worker at the seqno that is reserved for it.
func (r *Replica) finishSign(res signResult) {
	r.signer.busy = false
	if !r.signing {
		return // of a view that this replica no longer leads
	}
	r.signing = false
	if r.failed != nil {
		return
	}
	r.signer.spent(res.cost, r.cfg.Now())
	if res.err == nil {
		res.err = r.orderSignature(res.sig)
	}
	if res.err != nil {
		r.noSignature(res.job.id, res.err)
		return
	}
	r.counters.signatures.Add(1)
	r.counters.signing.Add(int64(res.cost))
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
	r.sigs = append(r.sigs, pendingSignature{sig, r.pending, r.signer.began})
	r.signer.lastSigned = sig.TxID.SeqNo
	r.signer.firstPending = time.Time{}
	r.waiters.covered(sig.TxID.SeqNo)
}
