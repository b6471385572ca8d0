package retention

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// Pruned files cannot be replayed, so a snapshot becomes the only copy of the earlier state. A node deletes nothing
// until its own directory has a snapshot that a recovery would accept: its base.

// requestPauseMax is the longest time between two requests for a snapshot. Each fills the disk for a while, even if it fails.
const requestPauseMax = time.Hour

// findBase verifies the newest snapshots until one can be the base, and protects it from max_snapshots. It must not be
// older than the horizon's record, or it would have what should go. It must be of the present identity: after a
// recovery, the snapshot from which the node began stays protected until then.
func (p *Pruner) findBase(ctx context.Context, h horizon) (ledger.SnapshotName, error) {
	oldest := max(h.at, synod.SeqNo(p.Origin.Load()), p.Ledger.PrunedTo())
	base, faulty, err := p.newestValid(ctx, oldest)
	if err != nil && !p.Replica.Role().Leading {
		if err := p.FetchSnapshot(ctx, oldest); err != nil {
			return base, fmt.Errorf("this node has no verified snapshot from transaction %d on, and cannot fetch the primary's yet: %w", oldest, err)
		}
		base, faulty, err = p.newestValid(ctx, oldest)
	}
	if err == nil {
		p.Snapshots.Protect(base)
	}
	// Other nodes fetch the primary's newest snapshot, so that one must be valid too.
	p.requestIfNeeded(ctx, p.Replica.Role().Leading && (err != nil || faulty))
	return base, err
}

// newestValid returns the newest snapshot of the main directory that passes check. faulty reports that a newer one has failed.
func (p *Pruner) newestValid(ctx context.Context, oldest synod.SeqNo) (name ledger.SnapshotName, faulty bool, err error) {
	errUnfit := errors.New("not a candidate")
	f, refused, err := p.Snapshots.Newest(func(f *snapshot.File) error {
		if f.ReadOnly || f.Name.SeqNo < oldest || !p.isFinal(f.Name.Evidence) {
			return errUnfit
		}
		return p.check(ctx, f)
	})
	reason := fmt.Errorf("this node has no snapshot from transaction %d on yet", oldest)
	for _, r := range refused {
		if errors.Is(r.Err, errUnfit) || ctx.Err() != nil {
			continue
		}
		faulty, reason = true, fmt.Errorf("the snapshot %s cannot be used: %w", r.Name, r.Err)
		if p.reported != r.Name {
			p.reported = r.Name
			p.Log.LogAttrs(ctx, slog.LevelWarn, "snapshot refused", slog.String("file", r.Path), slog.String("err", r.Err.Error()))
		}
	}
	if errors.Is(err, snapshot.ErrNotFound) {
		return name, faulty, reason
	}
	if err != nil {
		return name, faulty, err
	}
	return f.Name, faulty, f.Close()
}

// isFinal reports whether a committed transaction is in a file that has its final name. This node's disk can lag behind the
// commit, and a recovery from it would then drop the snapshot's record.
func (p *Pruner) isFinal(seqno synod.SeqNo) bool {
	name, committed := p.Ledger.CommittedChunk(seqno)
	return committed && !name.Recovery && seqno <= p.Store.Compacted().SeqNo
}

// check decrypts and reads a whole snapshot. A former node has the service key and earlier ledger secrets, and can make
// a snapshot that passes this. So the committed ledger must record its digest too.
func (p *Pruner) check(ctx context.Context, f *snapshot.File) error {
	trust := snapshot.Trust{Service: []byte(p.Service.PEM()), Name: f.Name}
	proof, err := snapshot.Check(untilDone{ctx, f}, f.Size, trust, p.Secrets)
	if err != nil {
		return err
	}
	var row tables.SnapshotEvidence
	isEvidence := func(table string) bool { return table == tables.Snapshots }
	_, err = p.History.Scan(f.Name.Evidence, f.Name.Evidence, false, isEvidence, func(_ synod.TxID, w kv.MapWrites) {
		for _, write := range w.Writes {
			_ = json.Unmarshal(write.Value, &row) // a row that cannot be read matches no digest
		}
	})
	if err != nil {
		return fmt.Errorf("read its record in the ledger: %w", err)
	}
	if row.Hash != hex.EncodeToString(proof.Digest[:]) {
		return fmt.Errorf("%w: transaction %d does not record it", snapshot.ErrEvidence, f.Name.Evidence)
	}
	return nil
}

// untilDone lets a node stop while it reads a large snapshot.
type untilDone struct {
	ctx  context.Context
	file *snapshot.File
}

// ReadAt implements io.ReaderAt.
func (u untilDone) ReadAt(p []byte, off int64) (int, error) {
	if err := u.ctx.Err(); err != nil {
		return 0, err
	}
	return u.file.ReadAt(p, off)
}

// requestIfNeeded asks for a new snapshot if one has been needed for a while. A move makes its own snapshot due, but an
// election or a full disk can lose it, and the file can be damaged later.
func (p *Pruner) requestIfNeeded(ctx context.Context, needed bool) {
	switch {
	case !needed:
		p.requested, p.requestPause = time.Time{}, 0
	case p.requested.IsZero():
		p.requested, p.requestPause = time.Now(), time.Second
	case time.Since(p.requested) >= p.requestPause:
		p.requested, p.requestPause = time.Now(), backoff.Next(p.requestPause, time.Second, requestPauseMax)
		p.Log.WarnIfFailed(ctx, "failed to request a snapshot for retention", p.RequestSnapshot())
	}
}
