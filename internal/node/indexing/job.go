package indexing

import (
	"context"
	"crypto/rand"
	"errors"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
)

// uncommittedMax is the size of blocks after which a job waits for their commit, in bytes. A large merge would
// otherwise take the room of users' writes.
const uncommittedMax = 1 << 20

// errOvertaken ends a job whose node is no longer the primary, or whose transactions may have been undone.
var errOvertaken = errors.New("the primary has changed")

// job writes one segment: a transaction for each block, and then one with the segment's row. Until the last one is
// committed, nobody uses the blocks.
type job struct {
	ix          *Index
	ctx         context.Context
	before      segment.Directory
	salt        segment.Salt
	epoch       uint64 // of the store
	uncommitted int
}

func (r *recorder) newJob(ctx context.Context, d segment.Directory) *job {
	j := &job{ix: r.Index, ctx: ctx, before: d, salt: d.Salt, epoch: r.cfg.Store.Epoch()}
	if j.salt == (segment.Salt{}) {
		_, _ = rand.Read(j.salt[:]) // never fails
	}
	return j
}

// submit orders the writes of change. After a rollback, other transactions have the numbers of the earlier blocks, so
// the job must end. change has to read a row, because only then does a later rollback make the transaction fail.
func (j *job) submit(change func(*kv.Tx) error) (synod.TxID, error) {
	tx := j.ix.cfg.Store.Begin()
	defer tx.Release()
	if j.ctx.Err() != nil || !j.ix.cfg.MayRecord() || tx.Epoch() != j.epoch {
		return synod.TxID{}, errOvertaken
	}
	err := change(tx)
	if err != nil {
		return synod.TxID{}, err
	}
	id, err := j.ix.cfg.Submit(tx)
	if errors.Is(err, kv.ErrConflict) {
		err = errOvertaken
	}
	return id, err
}

// put implements segment.Put. Each block replaces the one before in the store, so only the ledger grows.
func (j *job) put(block []byte) (synod.SeqNo, error) {
	id, err := j.submit(func(tx *kv.Tx) error {
		tx.Has(j.ix.blockTable, j.ix.prefix[:])
		tx.Put(j.ix.blockTable, j.ix.prefix[:], block)
		return nil
	})
	j.uncommitted += len(block)
	if err == nil && j.uncommitted > uncommittedMax {
		j.uncommitted = 0
		err = j.ix.cfg.Await(j.ctx, id)
	}
	return id.SeqNo, err
}

// finish adds the row of the segment in the place of its children's rows, and waits for the commit.
func (j *job) finish(ref segment.Ref, children []segment.Ref) error {
	prefix, segments := j.ix.prefix, j.ix.segmentTable
	id, err := j.submit(func(tx *kv.Tx) error {
		// The job has begun with the committed rows. An earlier primary may have ordered more.
		if !segment.ReadDirectory(tx, segments, prefix).Equal(j.before) {
			return errOvertaken
		}
		if j.salt != j.before.Salt {
			tx.Put(segments, prefix[:], j.salt[:])
		}
		if tx.Has(j.ix.blockTable, prefix[:]) {
			tx.Delete(j.ix.blockTable, prefix[:])
		}
		for _, child := range children {
			tx.Delete(segments, prefix.KeyOf(child))
		}
		tx.Put(segments, prefix.KeyOf(ref), ref.Append(nil))
		return nil
	})
	if err != nil {
		return err
	}
	return j.ix.cfg.Await(j.ctx, id)
}

// dropUpTo removes the rows of the segments that end up to the horizon, and waits for the commit. Their blocks leave
// the ledger with the other transactions. No node can use them, so those of all versions go.
func (j *job) dropUpTo(horizon synod.SeqNo) error {
	table := j.ix.segmentTable
	id, err := j.submit(func(tx *kv.Tx) error {
		tx.ForEach(table, func(key, value []byte) bool {
			ref, err := segment.DecodeRef(value) // fails for a salt
			if err == nil && ref.To <= horizon {
				tx.Delete(table, key)
			}
			return true
		})
		if !tx.Written() { // an earlier primary has ordered the same
			return errOvertaken
		}
		return nil
	})
	if err != nil {
		return err
	}
	return j.ix.cfg.Await(j.ctx, id)
}
