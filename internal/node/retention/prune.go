package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/historical"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
)

// files is what the last pass has found in this node's directories.
type files struct {
	base   string   // name of the verified snapshot, or ""
	erased horizon  // the newest horizon of which no copy was found
	copies []string // what keeps erased below the committed horizon
}

const (
	// copiesMax is the most copies that the status names.
	copiesMax = 10
	// A disk can damage the base, and an operator can put old files back, so passes repeat. The pause between two is
	// restFactor times as long as the last one took, at least files_cleanup.interval and at most restMax.
	restFactor = 100
	restMax    = 24 * time.Hour
)

// Pruner makes this node's files follow the committed horizon.
type Pruner struct {
	PrunerDeps
	retry
	waits   reason
	files   atomic.Pointer[files]
	seen    horizon // by the last pass
	awaited horizon // the oldest for which no base was found yet, or none

	reported     ledger.SnapshotName // in the last warning
	requested    time.Time           // see requestIfNeeded
	requestPause time.Duration
}

// PrunerDeps has what the Pruner uses of its node. All fields are required.
type PrunerDeps struct {
	Config    *config.Config
	Log       core.Logger
	Service   *custody.Service
	Origin    *core.Origin
	Store     *kv.Store
	Ledger    *ledger.Log
	Snapshots *snapshot.Dir
	Secrets   *secrets.Chain
	History   *historical.History
	Replica   *consensus.Replica
	Roster    *core.Roster

	// FetchSnapshot fetches a snapshot of the primary that is at least as new as a seqno.
	FetchSnapshot func(context.Context, synod.SeqNo) error
	// RequestSnapshot makes a snapshot due on the primary, unless one is being written.
	RequestSnapshot func() error
}

// NewPruner returns a pruner that has erased nothing.
func NewPruner(deps PrunerDeps) *Pruner {
	p := &Pruner{PrunerDeps: deps}
	p.files.Store(&files{})
	return p
}

func (p *Pruner) step(ctx context.Context, now rows) {
	if now.horizon != p.seen || p.pause == 0 && p.isOutdated(p.files.Load()) {
		p.seen, p.retry = now.horizon, retry{}
	}
	if now.horizon.at == 0 || !p.due() {
		return
	}
	began := time.Now()
	err := p.pass(ctx, now.horizon)
	took := time.Since(began)
	p.note(ctx, p.Log, &p.waits, err)
	if err == nil {
		p.next = time.Now().Add(max(min(restFactor*took, restMax), p.Config.FilesCleanup.Interval))
	}
	// A copy that only an operator can remove fails each pass, and each pass reads the whole snapshot.
	if err != nil && p.pause == retryPauseMax {
		p.next = p.next.Add(min(restFactor*took, requestPauseMax))
	}
}

// isOutdated reports whether the ledger has got a file with erased transactions since a pass. A node that has not
// pruned its files yet serves them whole.
func (p *Pruner) isOutdated(found *files) bool { return p.Ledger.Prunable(found.erased.SeqNo) }

// errCopies is the result of a pass that has left files.
var errCopies = errors.New("files that this node may not remove still have old transactions or deleted rows: remove them, after you have checked that they are not needed")

// errBehind is the result of a pass whose base serves only an earlier horizon.
var errBehind = errors.New("this node has no snapshot from after the horizon's last move yet")

// pass verifies the base, and then removes all that is below the horizon. If a snapshot takes longer than the time
// between two moves, none is ever new enough for the present horizon. So one for the awaited horizon serves too.
func (p *Pruner) pass(ctx context.Context, present horizon) error {
	found := *p.files.Load()
	defer func() { p.files.Store(&found) }()
	p.awaited = cmp.Or(p.awaited, present)
	base, err := p.findBase(ctx, p.awaited)
	if err != nil {
		// Whole files that an operator puts back may now be the only way to the state, so nothing is removed.
		found.base = ""
		return err
	}
	found.base = base.String()
	h := present
	if base.SeqNo < present.at {
		h = p.awaited
	}
	p.awaited = horizon{}
	if err := checkFollowers(p.Replica, p.Roster, h.SeqNo); err != nil {
		return err
	}
	copies, err := Erase(ctx, p.Ledger, p.Snapshots, h.SeqNo, h.at)
	found.copies = baseNames(copies[:min(len(copies), copiesMax)])
	if err == nil && len(copies) == 0 {
		if found.erased != h {
			p.Log.Info(ctx, "Pruned the ledger", slog.Uint64("seqno", uint64(h.SeqNo)), slog.String("snapshot", found.base))
		}
		found.erased = h
		if h != present {
			return errBehind
		}
		return nil
	}
	found.erased = p.stillErased(found.erased)
	if err != nil {
		return fmt.Errorf("prune the ledger up to %d: %w", h.SeqNo, err)
	}
	return errCopies
}

// Erase removes from a node's files what is up to a horizon, and the snapshots from before its record. It returns the
// files that still have some of it. The caller must have verified and protected a base.
func Erase(ctx context.Context, log *ledger.Log, dir *snapshot.Dir, upTo, recordedAt synod.SeqNo) (copies []string, err error) {
	pruneErr := log.Prune(ctx, upTo)
	copies, err = sweep(log, dir, upTo, recordedAt)
	return copies, errors.Join(pruneErr, err)
}

// sweep removes the snapshots and the stray ledger files that have what is below a horizon. It returns those that remain.
func sweep(log *ledger.Log, dir *snapshot.Dir, upTo, recordedAt synod.SeqNo) ([]string, error) {
	snapshots, snapshotErr := dir.RemoveBefore(recordedAt)
	chunks, err := log.Sweep(upTo)
	return append(snapshots, chunks...), errors.Join(snapshotErr, err)
}

// stillErased returns an earlier horizon if the copies that were found do not reach below it, and otherwise none.
func (p *Pruner) stillErased(h horizon) horizon {
	if h.at == 0 {
		return h
	}
	copies, err := sweep(p.Ledger, p.Snapshots, h.SeqNo, h.at)
	if err != nil || len(copies) > 0 {
		return horizon{}
	}
	return h
}

// baseNames returns each file's name with that of its directory. The status is public, and the host's paths are not.
func baseNames(paths []string) (names []string) {
	for _, path := range paths {
		names = append(names, filepath.Join(filepath.Base(filepath.Dir(path)), filepath.Base(path)))
	}
	return names
}
