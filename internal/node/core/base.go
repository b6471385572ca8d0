package core

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"math"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/progress"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/config"
	"synod/internal/node/custody"
	"synod/internal/node/historical"
	"synod/internal/node/host"
	"synod/internal/node/tee"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tree"
)

// Base has the data that all parts of a node use. Start sets the fields, and they do not
// change later. The values behind them are safe for concurrent use, unless a comment says
// otherwise.
type Base struct {
	Config *config.Config
	Log    *slog.Logger

	ID        *nodeIdentity
	Service   *custody.Service
	Gate      *custody.Gate // has all private keys and ledger secrets
	Platform  *platform
	Ready     *readiness
	Listeners *listeners

	Store     *kv.Store
	Tree      *tree.Tree     // only the replica's goroutine appends to it
	Machine   *apply.Machine // belongs to the replica's goroutine when this runs
	Ledger    *ledger.Log
	Snapshots *snapshot.Dir
	Replica   *consensus.Replica
	Roster    *roster
	Host      *host.Host // its issuer and subject are final before the replica runs
	History   *historical.History
	Engine    *js.Engine

	Origin atomic.Uint64 // first transaction of the service; noOrigin until it is known

	work atomic.Pointer[progress.Status] // see ShowProgress
}

// NewBase returns what a node has before it starts.
func NewBase(cfg *config.Config, log *slog.Logger, machine tee.Machine) *Base {
	b := &Base{Config: cfg, Log: log, Roster: NewRoster(), Service: &custody.Service{}, Platform: &platform{cfg: cfg, log: log, machine: machine}}
	b.Ready, b.Listeners = &readiness{Base: b, Opened: make(chan struct{})}, &listeners{Base: b}
	b.Ready.SetState(stateUninitialized)
	b.Origin.Store(noOrigin)
	return b
}

// Info logs a line.
func (b *Base) Info(ctx context.Context, msg string, attrs ...slog.Attr) {
	b.LogAs(ctx, slog.LevelInfo, msg, attrs)
}

// LogFailure logs a warning about a transaction.
func (b *Base) LogFailure(what string, id synod.TxID, err error) {
	b.LogAs(context.Background(), slog.LevelWarn, what, []slog.Attr{slog.String("tx", id.String()), slog.String("err", err.Error())})
}

// LogAs logs a line with the source position of its caller's caller.
func (b *Base) LogAs(ctx context.Context, level slog.Level, msg string, attrs []slog.Attr) {
	if !b.Log.Enabled(ctx, level) {
		return
	}
	var place [1]uintptr
	runtime.Callers(3, place[:]) // runtime.Callers, this function, its caller
	record := slog.NewRecord(time.Now(), level, msg, place[0])
	record.AddAttrs(attrs...)
	_ = b.Log.Handler().Handle(ctx, record) // slog.Logger ignores this error too
}

// Transact runs a transaction of the node itself. After a conflict it runs again.
func (b *Base) Transact(f func(*kv.Tx) error) error {
	for {
		err := b.tryTransact(f)
		if !errors.Is(err, kv.ErrConflict) {
			return err
		}
	}
}

// NotLeading reports whether a transaction has failed because this node is not primary, or no
// longer. The next primary then does the work.
func NotLeading(err error) bool {
	return errors.Is(err, consensus.ErrNotPrimary) || errors.Is(err, consensus.ErrStopped)
}

// WarnIfFailed logs the error of a primary's periodic work, unless it is NotLeading.
func (b *Base) WarnIfFailed(ctx context.Context, message string, err error) {
	if err != nil && !NotLeading(err) {
		b.LogAs(ctx, slog.LevelWarn, message, []slog.Attr{slog.String("err", err.Error())})
	}
}

func (b *Base) tryTransact(f func(*kv.Tx) error) error {
	tx := b.Store.Begin()
	defer tx.Release()
	if err := f(tx); err != nil || !tx.Written() {
		return err
	}
	_, err := b.Replica.Submit(apply.Prepare(tx, [32]byte{}))
	return err
}

// Disk returns the machine's file system, which logs slow operations.
func (b *Base) Disk() ledger.FS {
	return ledger.LogSlow(ledger.Disk(), b.Config.SlowIOThreshold, b.Log)
}

// FirstHeld returns the oldest entry from which no entry is missing up to last, or 0 if the
// ledger lacks last.
func (b *Base) FirstHeld(last synod.SeqNo) synod.SeqNo {
	if first := b.Ledger.First(); first <= last {
		return first
	}
	return 0
}

// Primary returns the current primary, if this node knows it.
func (b *Base) Primary() (synod.NodeID, bool) {
	role := b.Replica.Role()
	if role.Leading {
		return b.ID.Node, true
	}
	if role.Leader == 0 {
		return "", false
	}
	return b.Roster.ByRaftID(role.Leader)
}

// RedirectToPrimary sends a client to the same interface of the primary.
func (b *Base) RedirectToPrimary(c *app.Context, path string) error {
	primary, ok := b.Primary()
	if !ok {
		return synod.Errorf(500, synod.CodeInternalError, "Primary unknown")
	}
	return b.RedirectToNode(c, primary, path, "Node is not primary; cannot handle write")
}

// RedirectToNode sends a client to the same interface of another node. Later requests can
// lead to a different node.
func (b *Base) RedirectToNode(c *app.Context, id synod.NodeID, path, reason string) error {
	info, ok := b.Roster.Get(id)
	if !ok {
		return synod.Errorf(500, synod.CodeInternalError, "Cannot find node info to produce redirect response for node %s", string(id))
	}
	itf, ok := info.RPCInterfaces[c.Request.Interface]
	if !ok {
		return synod.Errorf(500, synod.CodeInternalError,
			"Cannot redirect request. Received on RPC interface %s, which is not present on target node %s", c.Request.Interface, string(id))
	}
	c.SetHeader("location", "https://"+itf.PublishedAddress+path)
	return synod.Errorf(308, synod.CodeNodeCannotHandleRequest, "%s", reason)
}

// noOrigin is the value of origin while the first transaction of the service is unknown.
const noOrigin = math.MaxUint64

// Sleep waits for d, or until ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}

// SortedKeys returns the keys of a map in ascending order.
func SortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
