package frontend

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/idempotency"
	"synod/internal/store/kv"
)

const (
	// forgetEvery is the longest time between two searches for records to forget.
	forgetEvery = time.Minute
	// forgetBatch is the number of records that one transaction removes. Other writes wait meanwhile.
	forgetBatch = 512
)

// records counts the weight of the idempotency records that were written since the last search.
type records struct {
	most  func() int64 // weight of the records that are kept
	added atomic.Int64
	wake  chan struct{} // buffer of one
}

// forgetAfter returns the weight of new records that starts a search at once. A search reads all
// records, so this many writes share its cost.
func (r *records) forgetAfter() int64 { return r.most() / 4 }

func (r *records) add(weight int) {
	if weight > 0 && r.added.Add(int64(weight)) >= r.forgetAfter() {
		r.search()
	}
}

func (r *records) search() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// full reports that records come faster than they are removed.
func (r *records) full() bool {
	if r.added.Load() < r.most() {
		return false
	}
	r.search()
	return true
}

// recordsRoom returns the weight of the records to keep. A full store refuses no write for its record, and
// the smallest voter may have far less memory than this node. So records give way near the limit.
func (s *Server) recordsRoom() int64 {
	quota := s.cfg.Replica.Quota()
	if quota.Limit == 0 {
		return s.cfg.RecordBytes
	}
	free := quota.Limit - s.cfg.Store.Size().State
	return min(max(free, quota.Reserve()), s.cfg.RecordBytes)
}

// ForgetKeys keeps the records of idempotency keys within their limits, until ctx ends. It writes
// only on the primary, and only if there is a record to remove.
func (s *Server) ForgetKeys(ctx context.Context) {
	tick := time.NewTicker(forgetEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-s.records.wake:
			if s.records.added.Load() < s.records.forgetAfter() {
				continue // asked for during the last search
			}
		}
		added := s.records.added.Load()
		if err := s.forgetSurplus(); err != nil {
			s.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, "failed to remove old idempotency keys; retrying", slog.String("err", err.Error()))
			_ = ctxtime.Sleep(ctx, time.Second)
			continue
		}
		s.records.added.Add(-added)
	}
}

func (s *Server) forgetSurplus() error {
	if !s.cfg.Replica.Role().Leading || !s.mounts["/app"].Open() {
		return nil
	}
	tx := s.cfg.Store.Begin()
	rows := idempotency.Surplus(tx, s.cfg.Now(), int(s.records.most()))
	tx.Release()
	for batch := range slices.Chunk(rows, forgetBatch) {
		tx := s.cfg.Store.Begin()
		idempotency.Forget(tx, batch)
		err := s.submitOwn(tx)
		tx.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// submitOwn orders a transaction of the front end itself, if it has writes.
func (s *Server) submitOwn(tx *kv.Tx) error {
	if !tx.Written() {
		return nil
	}
	if !s.writes.begin() {
		return consensus.ErrStopped
	}
	defer s.writes.end()
	_, err := s.cfg.Replica.Submit(apply.Prepare(tx, [32]byte{}))
	return err
}
