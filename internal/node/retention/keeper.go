package retention

import (
	"cmp"
	"context"
	"sync"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/node/core"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
)

// Keeper runs the jobs of retention in one node.
type Keeper struct {
	KeeperDeps
	clock  *Clock
	mover  *Mover
	pruner *Pruner
	voted  chan struct{} // buffer of one: a policy or a horizon was committed
}

// KeeperDeps has what the Keeper uses of its node. All fields are required.
type KeeperDeps struct {
	State *core.State
	Store *kv.Store

	// Authenticated is the key gate's: until it returns nil, the tables may be forged.
	Authenticated func() error
}

// NewKeeper returns a keeper whose jobs do not run yet.
func NewKeeper(clock *Clock, mover *Mover, pruner *Pruner, deps KeeperDeps) *Keeper {
	return &Keeper{KeeperDeps: deps, clock: clock, mover: mover, pruner: pruner, voted: make(chan struct{}, 1)}
}

// OnVote is the commit hook for the policy and the horizon.
func (k *Keeper) OnVote(synod.TxID, kv.MapWrites) {
	select {
	case k.voted <- struct{}{}:
	default:
	}
}

// pollEvery is the time between two looks at the tables. Each job decides itself whether it has work.
const pollEvery = 200 * time.Millisecond

// Run runs the jobs from the first vote until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-k.State.Opened():
	}
	for !committedRows(k.Store).voted() {
		select {
		case <-ctx.Done():
			return nil
		case <-k.voted:
			_ = ctxtime.Sleep(ctx, pollEvery) // a hook runs before its commit can be read
		}
	}
	var jobs sync.WaitGroup
	// Goroutines: one for each job, because counting and pruning can take hours. They end with ctx, and Run waits.
	for _, step := range []func(context.Context, rows){k.clock.step, k.mover.step, k.pruner.step} {
		jobs.Go(func() { k.poll(ctx, step) })
	}
	jobs.Wait()
	return nil
}

// poll repeats a job's step while the tables can be trusted. A recovery reads and renames the files, so it must have ended.
func (k *Keeper) poll(ctx context.Context, step func(context.Context, rows)) {
	for ctx.Err() == nil {
		if k.State.Established() && k.State.Startup() == core.StatePartOfNetwork && k.Authenticated() == nil {
			step(ctx, committedRows(k.Store))
		}
		_ = ctxtime.Sleep(ctx, pollEvery)
	}
}

// Status returns how far this node is, or nil if members have never voted for retention.
func (k *Keeper) Status() *nodewire.Retention {
	if !k.State.GovOpen() {
		return nil // the store may still be loading
	}
	now, files := committedRows(k.Store), k.pruner.files.Load()
	if !now.voted() {
		return nil
	}
	erased := files.erased
	if k.pruner.isOutdated(files) {
		erased = horizon{}
	}
	return &nodewire.Retention{
		PeriodSeconds: now.policy.PeriodSeconds, UpTo: now.cut(),
		Horizon: now.horizon.SeqNo, HorizonTime: now.horizon.Time, RecordedAt: now.horizon.at,
		Snapshot: files.base, Erased: erased.SeqNo, ErasedTime: erased.Time, Copies: files.copies,
		Waiting: cmp.Or(k.pruner.waits.String(), k.mover.waits.String()),
	}
}
