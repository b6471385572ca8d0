package lifecycle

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
	"synod/internal/consensus/recovery"
	"synod/internal/crypto/merkle"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/filesync"
	"synod/internal/node/membership"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tree"
)

// PrivateRecovery reads the private part of the ledger, when members or sealed files have
// provided the ledger secrets. The fields belong to the goroutine of run.
type PrivateRecovery struct {
	PrivateRecoveryDeps
	gate       *custody.Gate
	initial    *filesync.SnapshotLoader
	sealer     *Sealer
	membership *membership.Keeper

	Reading       atomic.Pointer[privateReader] // for other goroutines to read the progress; nil if nothing is being read
	due           chan synod.SeqNo              // the entry after which the older ledger secrets are known; sent once
	ServiceOpened chan struct{}                 // closed when the service is open
}

// PrivateRecoveryDeps has what the PrivateRecovery uses of its node. All fields are required.
type PrivateRecoveryDeps struct {
	Log      core.Logger
	Progress *core.Progress
	Pauses   *shortage.Pauses
	Life     *core.LifeCycle
	Store    *kv.Store
	Tree     *tree.Tree
	Machine  *apply.Machine
	Ledger   *ledger.Log
	Replica  *consensus.Replica
}

// NewPrivateRecovery returns the second part of a recovery.
func NewPrivateRecovery(gate *custody.Gate, initial *filesync.SnapshotLoader, sealer *Sealer, membership *membership.Keeper, deps PrivateRecoveryDeps) *PrivateRecovery {
	return &PrivateRecovery{PrivateRecoveryDeps: deps, gate: gate, initial: initial, sealer: sealer, membership: membership, due: make(chan synod.SeqNo, 1), ServiceOpened: make(chan struct{})}
}

// privateReader reads the private ledger.
type privateReader struct {
	*recovery.Private
	Target synod.SeqNo // the entry that stored the older ledger secrets
}

// OnPastSecrets handles the older ledger secrets of a recovery when they are committed. The
// private ledger can be read after that. It runs on the replica's goroutine.
func (r *PrivateRecovery) OnPastSecrets(id synod.TxID, w kv.MapWrites) {
	if !r.Life.PrivateHidden() || r.Life.Startup() != core.StatePartOfPublicNetwork {
		return
	}
	taken, err := r.gate.TakePast(w)
	if err != nil {
		r.Log.Failure("cannot read the recovered ledger secrets", id, err)
	}
	if taken {
		r.Life.ReadPrivateLedger()
		r.due <- id.SeqNo // never blocks, because this happens once
	}
}

// Run reads the private ledger when its secrets are known. When the service is open, it
// gives the ledger's files their final names.
func (r *PrivateRecovery) Run(ctx context.Context) error {
	ended := r.ServiceOpened
	for {
		select {
		case <-ctx.Done():
			return nil
		case target := <-r.due:
			if err := r.read(ctx, target); err != nil && ctx.Err() == nil {
				return fmt.Errorf("recover the private ledger: %w", err)
			}
		case <-ended:
			if len(r.due) > 0 {
				continue // the service has opened before this node has read its private part
			}
			stored := r.awaitDisk(ctx, r.Store.Compacted())
			if !stored {
				return nil
			}
			r.sealBeforeEnd(ctx)
			if err := r.Ledger.EndRecovery(); err != nil {
				return fmt.Errorf("end the recovery: %w", err)
			}
			ended = nil
			changed := r.Life.FinalizeFiles()
			if !changed {
				continue
			}
			r.sealer.Wake()
			if err := r.Replica.Do(ctx, r.Life.OpenFrontends); err != nil && !errors.Is(err, consensus.ErrStopped) && ctx.Err() == nil {
				return err
			}
		}
	}
}

// awaitDisk waits until this node's ledger has a committed entry, and returns false if ctx ends first. The other
// nodes can commit the opening before it is on this disk. If the files got their final names then, a power cut
// could leave the longest ledger with the new service's signatures, but without its recovery shares.
func (r *PrivateRecovery) awaitDisk(ctx context.Context, committed synod.TxID) bool {
	for ctx.Err() == nil {
		if r.Ledger.Last() >= committed.SeqNo {
			// An entry of another view is about to be replaced. There is none if a snapshot took its place.
			view, err := r.Ledger.View(committed.SeqNo)
			if err != nil || view == committed.View {
				return true
			}
		}
		_ = ctxtime.Sleep(ctx, readEvery)
	}
	return false
}

// sealTries bounds the attempts of sealBeforeEnd. A commit or a rekey at the same moment can make one fail.
const sealTries = 5

// sealBeforeEnd seals the new ledger secret before the ledger files get their final names. From then on the
// ledger needs this secret, so in the other order a crash in between would leave a service that cannot resume.
// A node that cannot seal still serves, and the Sealer tries again.
func (r *PrivateRecovery) sealBeforeEnd(ctx context.Context) {
	if !r.Life.FilesProvisional() || r.Life.PrivateHidden() {
		return
	}
	var err error
	for range sealTries {
		err = r.sealer.sealOpening()
		if err == nil {
			return
		}
		_ = ctxtime.Sleep(ctx, installEvery)
	}
	r.Log.LogAttrs(ctx, slog.LevelWarn, "failed to seal the secrets of the recovered service before it serves", slog.String("err", err.Error()))
}

// readEvery is the time between two searches for new commits, after the whole ledger was
// read.
const readEvery = 2 * time.Millisecond

// shortageRetry is the pause after a shortage has interrupted the reading.
const shortageRetry = 200 * time.Millisecond

// read reads the ledger again, with its private part, up to the last commit. Then it adds
// the private maps to the store.
func (r *PrivateRecovery) read(ctx context.Context, target synod.SeqNo) error {
	r.Log.Info(ctx, "Beginning private recovery", slog.Uint64("seqno", uint64(target)))
	ctx, end := r.Progress.Show(ctx)
	defer end()
	p, err := r.begin(ctx, target)
	if err != nil {
		return err
	}
	r.Reading.Store(p)
	tick := time.NewTicker(readEvery)
	defer tick.Stop()
	for {
		// This node's disk may not have all committed entries yet.
		err := p.Run(ctx, min(r.Store.Compacted().SeqNo, r.Ledger.Last()))
		r.Pauses.Record(ctx, "recovery", err)
		if shortage.Cause(err) != nil && ctx.Err() == nil { // another recovery would need the members again
			_ = ctxtime.Sleep(ctx, shortageRetry)
			continue
		}
		if err != nil {
			return err
		}
		done := false
		if err := r.Replica.Do(ctx, func() { done, err = r.install(p) }); err != nil {
			return err
		}
		if err != nil {
			return err
		}
		if done {
			r.Reading.Store(nil)
			r.Log.Info(ctx, "Private recovery complete", slog.Uint64("seqno", uint64(p.At())))
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// begin starts at the same point as the public part: after the snapshot, or at the
// beginning.
func (r *PrivateRecovery) begin(ctx context.Context, target synod.SeqNo) (*privateReader, error) {
	f := r.initial.File
	if f == nil {
		p := recovery.NewPrivate(r.Ledger, r.gate.LedgerSecrets(), r.Store.NewBase(), merkle.New(), 0)
		return &privateReader{p, target}, nil
	}
	store := r.Store.NewForBase()
	loaded, err := r.initial.LoadInto(ctx, store, r.initial.TrustWithLedger(f), r.initial.SecretsOf(f))
	if err != nil {
		return nil, err
	}
	if err := f.Close(); err != nil {
		return nil, err
	}
	r.initial.File = nil
	p := recovery.NewPrivate(r.Ledger, r.gate.LedgerSecrets(), kv.BaseOf(store), loaded.Tree.Release(), loaded.TxID.SeqNo)
	return &privateReader{p, target}, nil
}

// install adds the private maps to the store, if they match the last commit. It runs on the
// replica's goroutine.
func (r *PrivateRecovery) install(p *privateReader) (bool, error) {
	at := p.At()
	if r.Store.Compacted().SeqNo != at {
		return false, nil
	}
	root, err := r.Tree.RootAt(at)
	if err != nil {
		return false, err
	}
	base, err := p.Base(root)
	if err != nil {
		return false, err
	}
	if !r.Machine.Reveal(base, at) {
		return false, nil
	}
	r.Life.RevealPrivate()
	r.membership.Wake()
	r.sealer.Wake()
	return true, nil
}
