package consensus

import (
	"fmt"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Every voter holds the whole state in memory, so all would be killed at the same size. Like etcd, the
// leader refuses growth before that. Only users' writes are refused, and only before they are ordered:
// followers and recoveries apply every entry (docs/internals/decisions/001-kv.md).

// Quota is the limit of the state.
type Quota struct {
	Limit int64        // for kv.Size.State; 0 if there is none
	Node  synod.NodeID // the voter whose memory sets it
}

const (
	// reserveShare is the divisor for Quota.Reserve, and reserveMin its least value.
	reserveShare = 32
	reserveMin   = 1 << 20
	// smallWrite is what a delete may write beside it, in bytes, such as a counter or a line of an audit log.
	smallWrite = 4 << 10
	// sizeStep is the precision of a published size, in bytes.
	sizeStep = 64 << 10
)

// Reserve is the room beyond the limit for each of these: old values, idempotency records, the small
// writes that come with deletes, and the writes of members and nodes. The last are never refused.
func (q Quota) Reserve() int64 { return max(q.Limit/reserveShare, reserveMin) }

// Holds reports whether a node with this quota has room for a state. It allows for the reserves, so that a
// node of the same size can join a full service.
func (q Quota) Holds(state int64) bool { return q.Limit == 0 || state <= q.Limit+4*q.Reserve() }

// Admits reports whether a learner may vote in a service with this quota. One that is as large as the smallest
// voter always may: a recovery, an upgrade or members can leave a larger state, and the service must still heal.
func (q Quota) Admits(learner Quota, state int64) bool {
	return learner.Holds(state) || q.Limit > 0 && learner.Limit+learner.Reserve() >= q.Limit
}

// PublicSize rounds the size of a state for everybody. The ledger shows how much each transaction writes.
// The exact size would also show whether it has added or replaced a value, and how large a deleted one was.
func PublicSize(state int64) int64 { return (state + sizeStep - 1) / sizeStep * sizeStep }

// StoreFullError is the error for a user's write that would take the state beyond its quota. Nothing was
// recorded. It lacks the growth, which depends on values that the user may not be allowed to read.
type StoreFullError struct {
	Quota
	State int64 // a PublicSize
}

// Error returns the sizes, and the node that sets the limit.
func (e *StoreFullError) Error() string {
	return fmt.Sprintf("the state has %.1f MiB, and this write would take it beyond %.1f MiB, the limit of node %s",
		float64(e.State)/(1<<20), float64(e.Limit)/(1<<20), e.Node)
}

// Quota returns the quota in force.
func (r *Replica) Quota() Quota {
	if r.cfg.Quota == nil {
		return Quota{}
	}
	return r.cfg.Quota()
}

// RefusedForState returns the number of writes that got a StoreFullError.
func (r *Replica) RefusedForState() int64 { return r.refusedForState.Load() }

// checkQuota returns a *StoreFullError or ErrTooMuch for a user's write that has no room, or kv.ErrConflict.
func (r *Replica) checkQuota(p *apply.Prepared) error {
	q, store := r.Quota(), r.cfg.Machine.Store()
	size := store.Size()
	if !p.ByUser || q.Limit == 0 || size.State+size.Old+int64(p.Size())*kv.ExpansionMax <= q.Limit {
		return nil
	}
	// Records of idempotency keys have their own limit. A write must not fail for having a key.
	effect := store.Effect(p.WriteSet(), tables.Idempotency)
	switch {
	case q.outgrows(size, effect):
		// Its next run may write less, or find that it repeats a request that was executed.
		if err := p.Check(store); err != nil {
			return err
		}
		r.refusedForState.Add(1)
		return &StoreFullError{Quota: q, State: PublicSize(size.State)}
	case q.awaitsOld(size, effect):
		return ErrTooMuch
	}
	return nil
}

func (q Quota) outgrows(size kv.Size, e kv.Effect) bool {
	if e.Places > smallWrite { // a few are free, because the next writes use them again
		e.Growth += e.Places
	}
	limit := q.Limit
	if e.Deletes && e.Growth <= smallWrite {
		limit += q.Reserve()
	}
	return e.Growth > 0 && size.State+e.Growth > limit
}

// awaitsOld reports whether a write must wait until old values are freed. While a snapshot is written,
// overwriting everything would double the memory without any growth. A delete alone needs none. What is
// written with a delete may also use the reserve for such writes.
func (q Quota) awaitsOld(size kv.Size, e kv.Effect) bool {
	if e.Removed > 0 && e.Written == 0 {
		return false
	}
	limit := q.Limit
	if e.Deletes && e.Written <= smallWrite+e.Removed/4 {
		limit += q.Reserve()
	}
	return size.Old > max(limit-size.State, 0)+q.Reserve()
}
