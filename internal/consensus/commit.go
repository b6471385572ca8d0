package consensus

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/ledger"
	"synod/internal/store/tree"
)

// commit advances the service's commit to a signature that raft has committed. Hooks run,
// and earlier entries can no longer be undone. Waiting requests get the result and, if they
// asked for it, the data for a receipt.
//
// all has the signatures that raft has committed since the last call; sig is the newest.
func (r *Replica) commit(sig *tree.Signature, all []pendingSignature) {
	r.prove(sig)
	if r.leading && r.cfg.Snapshot != nil {
		for _, seqno := range r.cfg.Machine.SnapshotsDue(sig.TxID.SeqNo) {
			// A snapshot's IV has only the seqno, so it must have one writer. An earlier leader may have
			// used that IV with another leaf: a former node can change the flags of a true signature.
			if seqno >= r.opened || !r.distrustsPeers() {
				r.cfg.Snapshot(seqno)
			}
		}
	}
	if chunkEnded := r.cfg.Machine.Commit(sig.TxID.SeqNo); chunkEnded {
		r.disk <- diskOp{committed: sig.TxID.SeqNo}
		r.requestSync() // tools look for the file as soon as they see the commit
	}
	for _, s := range all {
		r.signed.add(s.TxID.SeqNo)
	}
	r.commitTo(sig.TxID)
	// Only signatures of this view count, except the first: its time includes the election.
	if s := all[len(all)-1]; r.leading && s.TxID.View == r.view && s.TxID.SeqNo > r.opened {
		r.cadence.commits.took(r.cfg.Now().Sub(s.began))
	}
}

// commitNotifier tells callers that the commit has advanced. Unlike waiters, they do not cause
// an earlier signature.
type commitNotifier struct {
	mu sync.Mutex
	ch chan struct{} // guarded by mu; nil if nobody waits
}

func (m *commitNotifier) notify() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ch != nil {
		close(m.ch)
		m.ch = nil
	}
}

// CommitMoved returns a channel that is closed when the service's commit next advances.
func (r *Replica) CommitMoved() <-chan struct{} {
	m := &r.moved
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ch == nil {
		m.ch = make(chan struct{})
	}
	return m.ch
}

// signedMax is the maximum number of signatures in a signedIndex. A ledger has more only if they
// are close to each other, and then a search is short.
const signedMax = 1 << 18

// signedIndex has the positions of the newest committed signatures, 8 bytes each, so that a
// receipt needs no search in the ledger.
type signedIndex struct {
	mu     sync.RWMutex
	seqnos []synod.SeqNo // guarded by mu, ascending
	holes  []hole        // guarded by mu, ascending: ranges whose signatures are unknown
	oldest synod.SeqNo   // guarded by mu: signatures up to this one are forgotten
}

// hole is the range between two transactions.
type hole struct{ after, upTo synod.SeqNo }

// skip records that the entries after one transaction, up to another, were not seen.
func (x *signedIndex) skip(after, upTo synod.SeqNo) {
	x.mu.Lock()
	x.holes = append(x.holes, hole{after, upTo})
	x.mu.Unlock()
}

func (x *signedIndex) add(seqno synod.SeqNo) {
	x.mu.Lock()
	if len(x.seqnos) >= signedMax {
		drop := len(x.seqnos) - signedMax/2
		x.oldest, x.seqnos = x.seqnos[drop-1], slices.Clone(x.seqnos[drop:])
	}
	x.seqnos = append(x.seqnos, seqno)
	x.mu.Unlock()
}

// SignatureAfter returns the first committed signature after seqno. It returns false if
// there is none, or if this replica never had the entries around seqno. These are the
// entries before its log begins, and those that it skipped when it resumed from a snapshot.
// It also returns false for very old entries; see signedMax.
func (r *Replica) SignatureAfter(seqno synod.SeqNo) (synod.SeqNo, bool) {
	r.signed.mu.RLock()
	defer r.signed.mu.RUnlock()
	for _, h := range r.signed.holes {
		if seqno >= h.after && seqno < h.upTo {
			return 0, false
		}
	}
	i, exact := slices.BinarySearch(r.signed.seqnos, seqno)
	if exact {
		i++
	}
	if i == len(r.signed.seqnos) || seqno < r.signed.oldest {
		return 0, false
	}
	return r.signed.seqnos[i], true
}

// prove sets the paths for waiting requests that want a receipt, while the tree still has
// the leaves.
func (r *Replica) prove(sig *tree.Signature) {
	for _, w := range r.waiters.wantingProof(sig.TxID.SeqNo) {
		proof := &Proof{Signature: sig}
		if w.id.SeqNo < sig.TxID.SeqNo {
			path, err := r.cfg.Machine.Tree.Path(w.id.SeqNo, sig.TxID.SeqNo-1)
			if err != nil {
				continue // the request reads the ledger instead
			}
			proof.Path = path
		}
		w.proof = proof
	}
}

// Proof is the part of a receipt that does not depend on the entry's content: the signature
// that covers it, and the path to its root.
type Proof struct {
	Signature *tree.Signature
	Path      merkle.Path
}

// Signatures returns the number of signatures that this replica has made as leader since it
// started, and their total cost.
func (r *Replica) Signatures() (count int64, cost time.Duration) {
	return r.signer.count.Load(), time.Duration(r.signer.cost.Load())
}

// Queues has the current lengths and limits of the replica's queues.
type Queues struct {
	Submissions, SubmissionsMax int // transactions that wait to be ordered
	Disk, DiskMax               int // appends and renames that wait for the storage goroutine
	Waiters                     int // requests that wait for their commit
}

// Queues returns the current lengths of the queues.
func (r *Replica) Queues() Queues {
	return Queues{
		Submissions: len(r.submissions), SubmissionsMax: queueMax,
		Disk: len(r.disk), DiskMax: cap(r.disk), Waiters: int(r.waiters.count.Load()),
	}
}

// Committed returns the last transaction that the service has committed. It is always a
// signature, or zero if there is none.
func (r *Replica) Committed() synod.TxID { return *r.committed.Load() }

// Ordered returns the newest entry that this node has ordered.
func (r *Replica) Ordered() synod.SeqNo { return synod.SeqNo(r.ordered.Load()) }

// Uncommitted returns the number of entries that are ordered but not committed.
func (r *Replica) Uncommitted() int {
	return int(r.ordered.Load() - uint64(r.committed.Load().SeqNo)) //nolint:gosec // few entries wait for their commit
}

// Role returns what this replica knows about the current leader.
func (r *Replica) Role() Role { return *r.role.Load() }

// Full reports whether the disk is full. Meanwhile, the node accepts no transactions.
func (r *Replica) Full() bool { return r.full.Load() }

// LeaderOverdue reports whether this node has had no leader for longer than elections take.
func (r *Replica) LeaderOverdue() bool {
	lost := *r.lostLeader.Load()
	return r.Role().Leader == 0 && r.cfg.Now().Sub(lost) > leaderOverdueAfter*r.cfg.ElectionTimeout
}

// leaderOverdueAfter is the number of election timeouts after which a node without a leader no
// longer expects an election.
const leaderOverdueAfter = 3

// ViewOf returns the view of an entry of this node. It includes ordered entries that are
// not on disk yet.
func (r *Replica) ViewOf(seqno synod.SeqNo) (synod.View, bool) {
	if view, ok := r.store.viewOf(seqno); ok {
		return view, true
	}
	// Entries that are ordered but not on disk are this leader's own.
	if role := r.Role(); role.Leading && seqno != 0 && seqno <= r.Ordered() {
		return role.View, true
	}
	return 0, false
}

// Status returns the status of a transaction as this node knows it.
func (r *Replica) Status(id synod.TxID) synod.TxStatus {
	// Read the commit first, so that an entry cannot become unknown after it.
	committed := r.Committed()
	view, _ := r.ViewOf(id.SeqNo)
	return synod.StatusOf(id, view, committed)
}

// ViewHistory returns the first transaction of every view, beginning with since. For a view
// without transactions, it has the first seqno of the next view that has any (CCF:
// src/consensus/aft/impl/state.h).
func (r *Replica) ViewHistory(since synod.View) []synod.TxID {
	r.store.mu.RLock()
	views := append([]viewStart(nil), r.store.views...)
	r.store.mu.RUnlock()
	var history []synod.TxID
	view := synod.View(1)
	for _, v := range views {
		for ; view <= v.view; view++ {
			if view >= since {
				history = append(history, synod.TxID{View: view, SeqNo: v.first})
			}
		}
	}
	return history
}

// Entry returns the bytes of the entry at seqno, from memory or the ledger.
func (r *Replica) Entry(seqno synod.SeqNo) ([]byte, error) { return r.store.entry(seqno) }

// Entries returns the bytes of the entries from..to, which must be committed. It returns
// fewer if their size would exceed maxBytes, but at least one. Entries in memory are copied, because
// a caller that keeps one would keep the whole message that brought it.
func (r *Replica) Entries(from, to synod.SeqNo, maxBytes int) ([][]byte, error) {
	if from == to {
		b, err := r.store.entry(from)
		return [][]byte{bytes.Clone(b)}, err
	}
	entries, err := r.cfg.Log.Read(from, to, maxBytes)
	if errors.Is(err, ledger.ErrNotFound) {
		// The leader's disk may not have entries yet that a majority has committed.
		if data := r.store.inFlight(from); data != nil {
			return [][]byte{bytes.Clone(data)}, nil
		}
	}
	return entries, err
}
