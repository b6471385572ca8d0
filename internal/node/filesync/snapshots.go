package filesync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/shortage"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/host"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// SnapshotWriter writes the snapshots that are due, and removes old ones. The replica's
// goroutine sends to due, and run receives.
type SnapshotWriter struct {
	SnapshotWriterDeps
	due     chan snapshotJob
	settled *secrets.Secret // the last one whose rekey a majority knows to be committed; belongs to Run
	writing atomic.Bool
}

// SnapshotWriterDeps has what the SnapshotWriter uses of its node. All fields are required.
type SnapshotWriterDeps struct {
	Config     *config.Config
	Log        core.Logger
	Pauses     *shortage.Pauses
	Self       synod.NodeID
	OnHardware bool
	Origin     *core.Origin
	State      *core.State
	Store      *kv.Store
	Tree       *tree.Tree
	Machine    *apply.Machine
	Snapshots  *snapshot.Dir
	Replica    *consensus.Replica
	Transact   core.Transact
	Host       *host.Host
	Secrets    *secrets.Chain
}

// NewSnapshotWriter returns a writer with an empty queue.
func NewSnapshotWriter(deps SnapshotWriterDeps) *SnapshotWriter {
	return &SnapshotWriter{SnapshotWriterDeps: deps, due: make(chan snapshotJob, snapshotsWaitingMax)}
}

// snapshotsWaitingMax is the maximum number of snapshots that wait to be written. As in
// CCF, further ones are skipped.
const snapshotsWaitingMax = 5

// snapshotJob is a state for which a snapshot is due. It has a pinned transaction.
type snapshotJob struct {
	seqno   synod.SeqNo
	tx      *kv.Tx
	leaf    [32]byte
	secrets *secrets.Chain // as they were with this state
}

// Pin pins the state after a signature that is being committed. It runs on the replica's
// goroutine. The host can delay the writing until a catch-up has replaced a forged state. The true
// secret must not put its tag on that state, so Pin copies the secrets too.
func (s *SnapshotWriter) Pin(seqno synod.SeqNo) {
	job := snapshotJob{seqno: seqno, secrets: secrets.NewChain()}
	job.secrets.Add(s.Secrets.All()...)
	var err error
	job.leaf, err = s.Tree.Leaf(seqno)
	if err == nil {
		job.tx, err = s.Store.BeginAt(seqno)
	}
	if err != nil {
		s.Log.Failure("failed to take a snapshot", synod.TxID{SeqNo: seqno}, err)
		return
	}
	select {
	case s.due <- job:
	default:
		job.tx.Release()
		s.Log.LogAttrs(context.Background(), slog.LevelWarn, "snapshot skipped: too many are waiting to be written", slog.Uint64("seqno", uint64(seqno)))
	}
}

// Run writes the snapshots that are due, one at a time. Then it removes old ones, as
// configured. After a shortage it triggers a new snapshot, because a state that stays pinned needs more and
// more memory.
func (s *SnapshotWriter) Run(ctx context.Context) error {
	look := time.NewTicker(s.Config.FilesCleanup.Interval)
	defer look.Stop()
	retry := newSnapshotRetry(s.Config.Snapshots.Directory)
	record := func(err error) {
		retry.record(err)
		s.Pauses.Record(ctx, "snapshots", err)
	}
	var again <-chan time.Time
	for {
		s.removeOld(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-look.C:
		case <-again:
			if !s.Replica.Role().Leading {
				record(consensus.ErrNotPrimary) // snapshots are another node's work now
			} else if retry.due() {
				_ = s.Transact(func(tx *kv.Tx) error { return triggerSnapshot(tx, s.Self) }) // it is tried again
			}
			again = retry.tick()
		case job := <-s.due:
			s.writing.Store(true)
			name, err := s.write(ctx, job)
			s.writing.Store(false)
			job.tx.Release()
			record(err)
			again = retry.tick()
			switch {
			case err == nil:
				s.Log.Info(ctx, "Snapshot written", slog.String("file", name))
			case ctx.Err() == nil && retry.cause == nil:
				s.Log.LogAttrs(ctx, slog.LevelWarn, "failed to write a snapshot", slog.Uint64("seqno", uint64(job.seqno)), slog.String("err", err.Error()))
			}
		}
	}
}

// Request makes a snapshot due, unless one is waiting or being written.
func (s *SnapshotWriter) Request() error {
	if s.writing.Load() || len(s.due) > 0 {
		return nil
	}
	return s.Transact(func(tx *kv.Tx) error { return triggerSnapshot(tx, s.Self) })
}

// removeOld removes old snapshots.
func (s *SnapshotWriter) removeOld(ctx context.Context) {
	removed, err := s.Snapshots.Collect(int(s.Config.FilesCleanup.SnapshotsMax))
	for _, path := range removed {
		s.Log.Info(ctx, "Removed an old snapshot", slog.String("file", path))
	}
	if err != nil {
		s.Log.LogAttrs(ctx, slog.LevelWarn, "failed to remove old snapshots", slog.String("err", err.Error()))
	}
}

// write writes the state to a file, records its digest in a separate transaction, and
// completes the file with the receipt of this transaction.
func (s *SnapshotWriter) write(ctx context.Context, job snapshotJob) (string, error) {
	if err := s.awaitFinalLedger(ctx); err != nil {
		return "", err
	}
	if err := s.settle(ctx, job); err != nil {
		return "", err
	}
	var starts []synod.SeqNo
	for _, v := range s.Replica.ViewHistory(1) {
		if v.SeqNo <= job.seqno {
			starts = append(starts, v.SeqNo)
		}
	}
	p, err := s.Snapshots.Write(ctx, snapshot.State{Tx: job.tx, Leaf: job.leaf, ViewStarts: starts, Secrets: job.secrets})
	if err != nil {
		return "", err
	}
	s.Machine.SnapshotWritten(p.Size)
	name, err := s.complete(ctx, job.tx, p)
	return name, errors.Join(err, p.Discard())
}

// awaitFinalLedger waits until the ledger files of a recovered service have their final names. After an
// earlier crash, the next recovery ignores these files, and must not find a snapshot of their entries.
func (s *SnapshotWriter) awaitFinalLedger(ctx context.Context) error {
	for s.State.FilesProvisional() && ctx.Err() == nil {
		_ = ctxtime.Sleep(ctx, 5*time.Millisecond)
	}
	return ctx.Err()
}

// settle commits one more transaction before the first snapshot under a new secret, on hardware. Until
// nodes have committed the rekey, a former node can make them lose acknowledged entries. Another primary
// could then commit another state at this seqno, and a snapshot's IV has no view. Whoever acknowledges
// this transaction has got the commit with it.
func (s *SnapshotWriter) settle(ctx context.Context, job snapshotJob) error {
	secret, err := job.secrets.At(job.seqno)
	if err != nil || !s.OnHardware || secret == s.settled {
		return err
	}
	if first, _ := job.secrets.At(synod.SeqNo(s.Origin.Load())); secret == first {
		return nil // the first node has committed its entry alone
	}
	for {
		id, status, err := s.repeatLogStart(ctx)
		switch {
		case errors.Is(err, kv.ErrConflict):
		case err != nil:
			return err
		case status != synod.TxCommitted:
			return fmt.Errorf("the transaction %s before it is not committed", id)
		default:
			s.settled = secret
			return nil
		}
	}
}

// repeatLogStart orders a transaction that changes nothing, and waits for its commit.
func (s *SnapshotWriter) repeatLogStart(ctx context.Context) (synod.TxID, synod.TxStatus, error) {
	tx := s.Store.Begin()
	defer tx.Release()
	if err := putLogStart(tx, s.Self); err != nil {
		return synod.TxID{}, "", err
	}
	id, status, _, err := s.Replica.SubmitAndWait(ctx, apply.Prepare(tx, [32]byte{}), false)
	return id, status, err
}

func (s *SnapshotWriter) complete(ctx context.Context, state *kv.Tx, p *snapshot.Pending) (string, error) {
	id, err := s.recordEvidence(state, p)
	if err != nil {
		return "", err
	}
	if err := p.Recorded(id.SeqNo); err != nil {
		return "", err
	}
	status, proof, err := s.Replica.WaitCommitted(ctx, id, true)
	if err != nil {
		return "", err
	}
	if status != synod.TxCommitted {
		return "", fmt.Errorf("the transaction %s with its digest was rolled back", id)
	}
	// CCF 8 is to read only COSE receipts, while CCF 6 reads only JSON. CCF 6 cannot
	// read a state with a COSE-only signature anyway, so such a snapshot loses no reader by COSE.
	receiptOf := s.Host.Receipt
	if tree.LastIsCOSEOnly(state) {
		receiptOf = s.Host.COSEReceipt
	}
	receipt, err := receiptOf(id, proof)
	if err != nil {
		return "", err
	}
	name, err := p.Complete(receipt)
	return name.String(), err
}

// errStateReplaced is the error for a snapshot whose state may have been forged.
var errStateReplaced = errors.New("a catch-up has replaced its state")

// recordEvidence orders the transaction that records the digest of the snapshot of a state.
func (s *SnapshotWriter) recordEvidence(state *kv.Tx, p *snapshot.Pending) (synod.TxID, error) {
	ws, err := p.Record()
	if err != nil {
		return synod.TxID{}, err
	}
	tx := s.Store.Begin()
	defer tx.Release()
	// With this read, a later catch-up causes a conflict: the node then leads only after a new record.
	_, _ = tx.Get(tables.Snapshots, tables.UnitKey())
	if state.Undone() {
		return synod.TxID{}, errStateReplaced
	}
	tx.Apply(ws)
	// Beside pruned files, a snapshot needs its record: without that, it serves one recovery but no second. Many backups
	// take only committed files, so the record must not stay in the open one.
	if state.Has(tables.Horizon, tables.UnitKey()) {
		tx.SetFlag(kv.FlagForceChunk)
	}
	return s.Replica.Submit(apply.Prepare(tx, p.Digest))
}
