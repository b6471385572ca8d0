package recovery

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// claimsMax is the maximum number of claims that wait for their result.
const claimsMax = 8

// ErrNothing is returned for a ledger without a valid signature.
var ErrNothing = errors.New("the ledger holds no valid signature")

// ErrCommitted is returned if a recovery would have to remove committed entries.
var ErrCommitted = errors.New("committed entries cannot be verified")

// ErrUnproven is returned if the verified part of the ledger lacks Begin.Evidence.
var ErrUnproven = errors.New("the ledger does not prove the snapshot: remove the snapshot to recover from the ledger alone")

// Begin is the state from which the reading continues: that of a loaded snapshot, or the
// zero value.
type Begin struct {
	TxID       synod.TxID
	Tree       *merkle.Tree // over all entries up to TxID; nil without a snapshot
	ViewStarts []synod.SeqNo
	// Evidence is set if the snapshot is not trusted yet. It is the entry that records the
	// snapshot. The last valid signature must cover it.
	Evidence *ledger.Entry
}

// Outcome describes which part of the ledger is valid.
type Outcome struct {
	Last       synod.TxID       // last signature that the service's key confirms; everything before it is verified
	Key        *ecdsa.PublicKey // the service's key that confirms Last; nil if Last is the snapshot's
	Tree       *merkle.Tree     // over all entries up to Last
	ViewStarts []synod.SeqNo    // first seqnos of the views 1, 2, … up to Last
	Signatures []synod.SeqNo    // signatures up to Last that were read

	Read    synod.SeqNo // last readable entry
	Present synod.SeqNo // last entry according to the files
	Reason  string      // why the entries after Last are not valid; "" if there are none

	Unchecked check.Unchecked // in the snapshot, and in the entries that were read
}

// Public reads the public part of the log after begin into the store, up to the last valid
// signature. begin's transaction must be the store's newest. seen is called with the
// progress. The error is ErrNothing, ErrCommitted, ErrUnproven, a *ledger.IOError or
// ctx's. Any other fault ends the ledger at the first entry that cannot be read or
// verified.
func Public(ctx context.Context, log *ledger.Log, store *kv.Store, begin Begin, seen func(synod.TxID)) (*Outcome, error) {
	p := &public{ctx: ctx, log: log, store: store, seen: seen, evidence: begin.Evidence, out: &Outcome{Last: begin.TxID, ViewStarts: begin.ViewStarts, Read: begin.TxID.SeqNo, Present: log.Last()}}
	p.verifier, p.view = check.NewVerifier(), synod.View(len(begin.ViewStarts))
	if begin.Tree != nil {
		tx := store.Begin()
		var err error
		p.verifier, err = check.NewVerifierAfter(begin.TxID, begin.Tree, tx)
		tx.Release()
		if err != nil {
			return nil, err
		}
		p.verifier.Hold(begin.TxID.SeqNo)
	}
	p.start()
	err := p.entries()
	if endErr := p.end(); err == nil {
		err = endErr
	}
	if err != nil {
		return nil, err
	}
	return p.cut()
}

// public is one run of Public.
type public struct {
	ctx      context.Context
	log      *ledger.Log
	store    *kv.Store
	verifier *check.Verifier
	seen     func(synod.TxID)
	evidence *ledger.Entry // see Begin
	out      *Outcome
	view     synod.View   // view of the newest entry
	opened   []synod.TxID // first entry of each view that has entries

	claims  chan *claim
	workers sync.WaitGroup
	waiting []*claim       // in ledger order
	checks  []*check.Check // the signatures since the last claim

	signatures []synod.SeqNo // signatures that are not confirmed yet by the service's key
}

// claim is a sequence of signatures. Its verification finds the newest valid one, which
// covers all earlier ones. The roots of these are already compared with the tree. Verifying
// them too would take most of a recovery's time.
type claim struct {
	checks []*check.Check
	done   chan verdict // buffer of one
}

// verdict is the result of a claim.
type verdict struct {
	good int   // index of the newest valid signature, or -1
	bad  error // error of the newest signature, if it is not valid
}

func (c *claim) judge() verdict {
	v := verdict{good: -1}
	for i, check := range slices.Backward(c.checks) {
		err := check.Run()
		if err != nil && v.bad == nil {
			v.bad = err
		}
		if err == nil && check.Vouched() {
			v.good = i
			return v
		}
	}
	return v
}

func (p *public) start() {
	p.claims = make(chan *claim, claimsMax)
	for range runtime.GOMAXPROCS(0) {
		// Goroutines: verify signatures until their queue closes at the end of the ledger. The caller waits.
		p.workers.Go(func() {
			for c := range p.claims {
				c.done <- c.judge()
			}
		})
	}
}

// entries reads until the end of the ledger or the first invalid entry. For an invalid
// entry, it sets the reason in the outcome.
func (p *public) entries() error {
	next := p.out.Read + 1
	if pruned := p.log.PrunedTo(); pruned >= next {
		return fmt.Errorf("%w: the ledger is pruned up to entry %d, so only a snapshot has the state: add a snapshot of entry %d or later, from a node or a backup",
			ErrCommitted, pruned, pruned)
	}
	if first := p.log.First(); p.log.Last() >= next && first > next {
		return fmt.Errorf("%w: the ledger lacks the entries %s: add the files that hold them, or a snapshot of entry %d or later",
			ErrCommitted, p.log.Gaps(next), first-1)
	}
	if next > p.out.Present {
		return nil
	}
	err := ahead(p.ctx, "reading the public ledger", p.log, next, p.out.Present, decode, func(entries []*check.Decoded) error {
		for _, e := range entries {
			if err := p.entry(e); err != nil {
				return err
			}
		}
		if err := p.claim(); err != nil {
			return err
		}
		p.seen(p.out.Last)
		return nil
	})
	var disk *ledger.IOError
	if errors.As(err, &disk) || p.ctx.Err() != nil {
		return err
	}
	if err != nil {
		p.out.Reason = err.Error()
	}
	return nil
}

// decode decodes an entry. Several goroutines call it.
func decode(b []byte) (*check.Decoded, error) {
	e, err := ledger.ParseEntry(b)
	if err != nil {
		return nil, err
	}
	return check.Decode(e), nil
}

func (p *public) entry(e *check.Decoded) error {
	if want := p.evidence; want != nil && want.TxID.SeqNo == e.TxID().SeqNo && want.Leaf() != e.Leaf() {
		return ErrUnproven
	}
	found, err := p.verifier.AddDecoded(e)
	if err != nil {
		return err
	}
	id := e.TxID()
	if err := p.store.Commit(&kv.WriteSet{Maps: e.Maps}, id); err != nil {
		return err
	}
	p.out.Read = id.SeqNo
	if id.View > p.view {
		p.view, p.opened = id.View, append(p.opened, id)
	}
	if found != nil {
		p.checks = append(p.checks, found)
	}
	return nil
}

// claim starts the verification of the new signatures, and handles the results of earlier
// ones.
func (p *public) claim() error {
	if len(p.checks) > 0 {
		c := &claim{checks: p.checks, done: make(chan verdict, 1)}
		p.waiting, p.checks = append(p.waiting, c), nil
		p.claims <- c
	}
	for len(p.waiting) > 0 {
		select {
		case v := <-p.waiting[0].done:
			if err := p.believe(v); err != nil {
				return err
			}
			continue
		default:
		}
		if len(p.waiting) < claimsMax {
			return nil
		}
		if err := p.believe(<-p.waiting[0].done); err != nil {
			return err
		}
	}
	return nil
}

// believe handles the result of the oldest waiting claim. Members know their service by its
// key. So a signature counts only if the service's key confirms it, or a later one that it
// covers. Otherwise the ledger could end with entries that others have added.
func (p *public) believe(v verdict) error {
	checks := p.waiting[0].checks
	p.waiting = p.waiting[1:]
	for i, check := range checks {
		p.signatures = append(p.signatures, check.TxID.SeqNo)
		if i == v.good {
			p.trust(check.TxID)
			p.out.Key = check.ServiceKey()
		}
	}
	if v.bad != nil {
		p.waiting, p.checks = nil, nil // later signatures do not count
	}
	return v.bad
}

// trust makes all entries up to a signature final.
func (p *public) trust(id synod.TxID) {
	p.out.Last = id
	p.out.Signatures = append(p.out.Signatures, p.signatures...)
	p.signatures = p.signatures[:0]
	p.verifier.Hold(id.SeqNo)
	p.store.Compact(id.SeqNo)
}

// end waits for the remaining results.
func (p *public) end() error {
	if err := p.claim(); err != nil {
		p.out.Reason = err.Error()
	}
	for len(p.waiting) > 0 {
		if err := p.believe(<-p.waiting[0].done); err != nil {
			p.out.Reason = err.Error()
		}
	}
	close(p.claims)
	p.workers.Wait()
	return p.ctx.Err()
}

// cut removes the entries after the last valid signature from the store and the tree.
func (p *public) cut() (*Outcome, error) {
	out := p.out
	switch {
	case p.evidence != nil && out.Last.SeqNo <= p.evidence.TxID.SeqNo:
		return nil, ErrUnproven
	case out.Last.IsZero() && out.Reason != "":
		return nil, fmt.Errorf("%w: %s", ErrNothing, out.Reason)
	case out.Last.IsZero():
		return nil, ErrNothing
	case out.Last.SeqNo < p.log.Committed():
		return nil, fmt.Errorf("%w: the ledger is valid up to %s, but its file names mark the entries up to %d as committed: %s; "+
			"restore the files that hold these entries from another node or a backup, or, to continue without them, move them out of the directory",
			ErrCommitted, out.Last, p.log.Committed(), out.Reason)
	}
	p.seen(out.Last)
	if out.Last.SeqNo < out.Present && out.Reason == "" {
		out.Reason = "no valid signature of the service covers them"
	}
	p.store.Rollback(out.Last)
	out.Unchecked = p.verifier.Unchecked()
	var err error
	if out.Tree, err = p.verifier.Back(out.Last.SeqNo); err != nil {
		return nil, err
	}
	for _, first := range p.opened {
		for first.SeqNo <= out.Last.SeqNo && synod.View(len(out.ViewStarts)) < first.View {
			out.ViewStarts = append(out.ViewStarts, first.SeqNo)
		}
	}
	return out, nil
}
