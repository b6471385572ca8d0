package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/historical"
	"synod/internal/node/join"
	"synod/internal/store/kv"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// CatchUp lets this node resume from a snapshot if it was away for so long that no node has
// the transactions that it missed, and offers snapshots to other such nodes.
type CatchUp struct {
	CatchUpDeps
	initial  *StartSnapshot
	client   *join.Client
	backfill *Backfill

	wanted      chan struct{} // buffer of one: another node needs a newer snapshot
	toFetch     chan uint64   // buffer of one: the raft ID of a node that offers a snapshot to this one
	offered     offered       // belongs to the replica's goroutine
	resumedFrom atomic.Uint64 // the seqno of the snapshot that this node resumed from, or 0
}

// CatchUpDeps has what the CatchUp uses of its node. All fields are required.
type CatchUpDeps struct {
	Config    *config.Config
	Log       core.Logger
	Progress  *core.Progress
	Self      synod.NodeID
	Service   *custody.Service
	Origin    *core.Origin
	State     *core.State
	Machine   *apply.Machine
	Snapshots *snapshot.Dir
	Replica   *consensus.Replica
	Transact  core.Transact
	Roster    *core.Roster
	History   *historical.History

	// ContinueKeys is the key gate's Continue.
	ContinueKeys func(k *custody.Keys, origin, seqno synod.SeqNo) (*custody.Continuation, error)
}

// NewCatchUp returns the part that offers and fetches snapshots for consensus.
func NewCatchUp(initial *StartSnapshot, client *join.Client, backfill *Backfill, deps CatchUpDeps) *CatchUp {
	return &CatchUp{CatchUpDeps: deps, initial: initial, client: client, backfill: backfill, wanted: make(chan struct{}, 1), toFetch: make(chan uint64, 1)}
}

const (
	// offerLookEvery is the time between two searches for the newest snapshot while a
	// primary must offer one.
	offerLookEvery = time.Second
	// installTimeout is how long a node with a loaded snapshot waits for a primary that
	// lets it resume.
	installTimeout = time.Minute
)

// Offer returns the newest snapshot of this node, for a node that needs entries that no log of
// the service still holds. The replica goroutine calls it.
func (c *CatchUp) Offer(fresh bool) (synod.TxID, bool) {
	if fresh {
		select {
		case c.wanted <- struct{}{}:
		default:
		}
	}
	if now := time.Now(); fresh || now.Sub(c.offered.looked) >= offerLookEvery {
		c.offered.looked, c.offered.at = now, synod.TxID{}
		list, err := c.Snapshots.List()
		if err == nil && len(list) > 0 {
			view, _ := c.Replica.ViewOf(list[0].Name.SeqNo)
			c.offered.at = synod.TxID{View: view, SeqNo: list[0].Name.SeqNo}
		}
	}
	at := c.offered.at
	return at, at.View != 0 && uint64(at.SeqNo) >= c.Origin.Load()
}

// offered is the result of offer's last search. It belongs to the replica's goroutine.
type offered struct {
	looked time.Time
	at     synod.TxID
}

// requestSnapshot orders a transaction that triggers a snapshot. Its only write records where this
// node's log begins now. That can be later than the row that putLogStart repeats, because a catch-up
// is recorded only if the node that served it was still primary.
func (c *CatchUp) requestSnapshot() error {
	return c.Transact(func(tx *kv.Tx) error {
		tx.SetFlag(kv.FlagSnapshot)
		return tables.PutJSON(tx, tables.NodeStarts, []byte(c.Self), c.LogStart())
	})
}

// LogStart returns the last transaction before the beginning of this node's log.
func (c *CatchUp) LogStart() synod.SeqNo {
	return max(c.initial.Seqno(), synod.SeqNo(c.resumedFrom.Load()))
}

// NoteOffer records that the node with raft ID from offers a snapshot. The replica goroutine
// calls it.
func (c *CatchUp) NoteOffer(from uint64) {
	select {
	case c.toFetch <- from:
	default: // another snapshot is being fetched
	}
}

// Run resumes this node from a snapshot if no node holds the transactions that it missed, and
// requests new snapshots for other such nodes. On hardware, such a node ends with an error.
func (c *CatchUp) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.wanted:
			c.Log.WarnIfFailed(ctx, "failed to request a snapshot for another node", c.requestSnapshot())
		case from := <-c.toFetch:
			err := c.resume(ctx, from)
			if errors.Is(err, custody.ErrNoCatchUp) {
				return custody.ErrNoCatchUp
			}
			if err != nil && ctx.Err() == nil && !errors.Is(err, consensus.ErrNotNeeded) && !errors.Is(err, consensus.ErrStopped) {
				c.Log.LogAttrs(ctx, slog.LevelWarn, "failed to resume from snapshot; retrying", slog.String("err", err.Error()))
			}
		}
	}
}

// resume fetches the newest snapshot from a node, verifies it as a joining node does, and
// resumes from it.
func (c *CatchUp) resume(ctx context.Context, from uint64) error {
	if c.State.PrivateHidden() {
		return errors.New("the service is being recovered, and this node does not have the private tables yet")
	}
	addresses := c.Roster.ClientAddresses(from)
	if len(addresses) == 0 {
		return fmt.Errorf("the node that offers the snapshot (raft ID %d) has no address for clients", from)
	}
	ctx, done := c.Progress.Show(ctx)
	defer done()
	client := c.client.Open()
	defer client.CloseIdleConnections()
	var failed error
	for _, address := range addresses {
		err := c.resumeFrom(ctx, client, address)
		if err == nil || errors.Is(err, consensus.ErrNotNeeded) || errors.Is(err, consensus.ErrStopped) || ctx.Err() != nil {
			return err
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// catchUpLimit returns the largest snapshot to resume from. A node that has started or recovered its service
// has no limit: it ignores command.join, so nobody could raise one.
func catchUpLimit(c *config.Command) join.FetchLimit {
	if c.Type != config.CommandJoin {
		return join.FetchLimit{Bytes: math.MaxInt64}
	}
	return join.FetchLimit{Bytes: cmp.Or(c.Join.FetchSnapshotSizeMax, config.DefaultFetchSnapshotSizeMax), Key: join.LimitKey}
}

func (c *CatchUp) resumeFrom(ctx context.Context, client *http.Client, address string) error {
	service := c.Service.PEM()
	name, err := c.client.Fetch(ctx, client, "https://"+address+"/node/snapshot", catchUpLimit(&c.Config.Command), func(in *snapshot.Incoming) error { return keepOwn(ctx, c.Service, in) })
	if err != nil {
		return err
	}
	f, err := c.Snapshots.Open(name.String())
	if err != nil {
		return err
	}
	defer f.Close()
	response, next, err := c.client.AskToJoin(ctx, client, address, join.From{After: f.Name.SeqNo})
	switch {
	case err != nil:
		return err
	case next != "" || response.NetworkInfo == nil || response.Synod == nil:
		return fmt.Errorf("%s did not hand out the service's secrets: this node has status %s", address, responseStatus(response))
	}
	state, err := c.load(ctx, f, service, response)
	if err != nil {
		return fmt.Errorf("load %s: %w", f.Path, err)
	}
	c.Log.Info(ctx, "Resuming from snapshot: no node holds the transactions that this node missed",
		slog.String("file", f.Path), slog.Uint64("seqno", uint64(f.Name.SeqNo)))
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	return c.Replica.InstallSnapshot(ctx, state)
}

func responseStatus(response *join.Response) tables.NodeStatus {
	if response == nil {
		return "unknown"
	}
	return response.NodeStatus
}

// load loads a snapshot into a separate store, with the secrets that the service sent.
func (c *CatchUp) load(ctx context.Context, f *snapshot.File, service string, response *join.Response) (*consensus.State, error) {
	given, err := c.ContinueKeys(&response.NetworkInfo.Keys, response.Synod.Origin, f.Name.SeqNo)
	if err != nil {
		return nil, err
	}
	store := c.Machine.Store().NewForAdvance()
	loaded, err := loadMetered(ctx, f, snapshot.Trust{Service: []byte(service), Name: f.Name}, given.LedgerSecrets(), store)
	if err != nil {
		return nil, err
	}
	configuration, err := loadedConfiguration(store, loaded.TxID)
	if err != nil {
		return nil, err
	}
	root := loaded.Tree.Root()
	return &consensus.State{
		Start: consensus.Start{After: loaded.TxID, ViewStarts: loaded.ViewStarts, Configuration: configuration},
		Check: given.Check,
		Install: func() {
			committed := c.Replica.Committed().SeqNo
			given.Install(loaded.Proof)
			c.History.Skip(committed, loaded.TxID.SeqNo)
			c.resumedFrom.Store(uint64(loaded.TxID.SeqNo))
			c.Machine.InstallSnapshot(store, loaded.Tree)
			c.backfill.after(loaded.TxID.SeqNo, root)
		},
	}, nil
}
