package retention

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/historical"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// KeeperDeps has what the Keeper uses of its node. All fields are required.
type KeeperDeps struct {
	Config    *config.Config
	Log       core.Logger
	Self      synod.NodeID
	Service   *custody.Service
	Origin    *core.Origin
	State     *core.State
	Store     *kv.Store
	Ledger    *ledger.Log
	Snapshots *snapshot.Dir
	Secrets   *secrets.Chain
	History   *historical.History
	Replica   *consensus.Replica
	Transact  core.Transact
	Roster    *core.Roster

	// Authenticated is the key gate's: until it returns nil, the tables may be forged.
	Authenticated func() error
	// Prunes reports whether another node has shown that its release knows the horizon.
	Prunes func(synod.NodeID) bool
	// Forget orders transactions that remove from the state what other parts have derived from transactions up to a seqno.
	Forget func(context.Context, synod.SeqNo) error
	// FetchSnapshot fetches a snapshot of the primary that is at least as new as a seqno.
	FetchSnapshot func(context.Context, synod.SeqNo) error
	// RequestSnapshot makes a snapshot due on the primary, unless one is being written.
	RequestSnapshot func() error
}

// Keeper runs the jobs of retention in one node.
type Keeper struct {
	KeeperDeps
	voted chan struct{} // buffer of one: a policy or a horizon was committed

	moveWaits  atomic.Pointer[string] // why the horizon does not move
	pruneWaits atomic.Pointer[string] // why this node's files do not follow it
	files      atomic.Pointer[files]
}

// NewKeeper returns a keeper that has erased nothing.
func NewKeeper(deps KeeperDeps) *Keeper {
	k := &Keeper{KeeperDeps: deps, voted: make(chan struct{}, 1)}
	k.moveWaits.Store(new(""))
	k.pruneWaits.Store(new(""))
	k.files.Store(&files{})
	return k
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
	for !k.committed().voted() {
		select {
		case <-ctx.Done():
			return nil
		case <-k.voted:
			_ = ctxtime.Sleep(ctx, pollEvery) // a hook runs before its commit can be read
		}
	}
	var jobs sync.WaitGroup
	// Goroutines: one for each job, because counting and pruning can take hours. They end with ctx, and Run waits.
	for _, step := range []func(context.Context, rows){(&clock{Keeper: k}).step, (&mover{Keeper: k}).step, (&pruner{Keeper: k}).step} {
		jobs.Go(func() { k.poll(ctx, step) })
	}
	jobs.Wait()
	return nil
}

// poll repeats a job's step while the tables can be trusted. A recovery reads and renames the files, so it must have ended.
func (k *Keeper) poll(ctx context.Context, step func(context.Context, rows)) {
	for ctx.Err() == nil {
		if k.State.Established() && k.State.Startup() == core.StatePartOfNetwork && k.Authenticated() == nil {
			step(ctx, k.committed())
		}
		_ = ctxtime.Sleep(ctx, pollEvery)
	}
}

// rows has the single rows of retention at one transaction. Each At is the transaction that wrote a row, or 0.
type rows struct {
	policy    tables.RetentionPolicy
	policyAt  synod.SeqNo
	horizon   horizon
	running   int64
	runningAt synod.SeqNo
}

// horizon is a horizon with the transaction that recorded it.
type horizon struct {
	tables.HorizonRecord
	at synod.SeqNo
}

func (r rows) voted() bool { return r.policyAt != 0 || r.horizon.at != 0 }

// cut returns the transaction that members have named, or 0. They cannot have meant one that did not exist at their vote.
func (r rows) cut() synod.SeqNo { return min(r.policy.UpTo, max(r.policyAt, 1)-1) }

func readRows(tx *kv.Tx) rows {
	var r rows
	r.policy, r.policyAt = unit[tables.RetentionPolicy](tx, tables.Retention)
	r.horizon.HorizonRecord, r.horizon.at = unit[tables.HorizonRecord](tx, tables.Horizon)
	running, at := unit[tables.RunningTime](tx, tables.RetentionClock)
	r.running, r.runningAt = running.Seconds, at
	return r
}

// unit returns a table's single row and its version. A constitution can write any bytes. A row that cannot be read
// counts as missing as a whole, so nothing is deleted because of a part of it.
func unit[T any](tx *kv.Tx, table string) (T, synod.SeqNo) {
	row, ok := core.Readable[T](tx, table, string(tables.UnitKey()))
	if !ok {
		var none T
		return none, 0
	}
	at, _ := tx.VersionOfPreviousWrite(table, tables.UnitKey())
	return row, at
}

// beginCommitted returns the state at the service commit.
func (k *Keeper) beginCommitted() *kv.Tx {
	for {
		// This fails only if the commit has moved on in between.
		tx, err := k.Store.BeginAt(k.Store.Compacted().SeqNo)
		if err == nil {
			return tx
		}
	}
}

func (k *Keeper) committed() rows {
	tx := k.beginCommitted()
	defer tx.Release()
	return readRows(tx)
}

// Status returns how far this node is, or nil if members have never voted for retention.
func (k *Keeper) Status() *nodewire.Retention {
	if !k.State.GovOpen() {
		return nil // the store may still be loading
	}
	now, files := k.committed(), k.files.Load()
	if !now.voted() {
		return nil
	}
	return &nodewire.Retention{
		PeriodSeconds: now.policy.PeriodSeconds, UpTo: now.cut(),
		Horizon: now.horizon.SeqNo, HorizonTime: now.horizon.Time, RecordedAt: now.horizon.at,
		Snapshot: files.base, Erased: files.erased.SeqNo, ErasedTime: files.erased.Time, Copies: files.copies,
		Waiting: cmp.Or(*k.pruneWaits.Load(), *k.moveWaits.Load()),
	}
}

// retry decides when a job tries again, and tells people why it waits.
type retry struct {
	next  time.Time
	pause time.Duration
	said  string
}

// retryPauseMax is the longest pause after a failure.
const retryPauseMax = 30 * time.Second

func (r *retry) due() bool { return !time.Now().Before(r.next) }

// note publishes the result of an attempt in reason. Most failures are waits of a moment, for example for a snapshot
// that is being written. So only one that has lasted is logged, and only once.
func (r *retry) note(ctx context.Context, log core.Logger, reason *atomic.Pointer[string], err error) {
	if err == nil {
		*r = retry{}
		reason.Store(new(""))
		return
	}
	text := err.Error()
	reason.Store(&text)
	r.pause = backoff.Next(r.pause, pollEvery/2, retryPauseMax)
	r.next = time.Now().Add(r.pause)
	if r.pause == retryPauseMax && text != r.said && ctx.Err() == nil {
		r.said = text
		log.LogAttrs(ctx, slog.LevelWarn, "retention waits", slog.String("err", text))
	}
}
