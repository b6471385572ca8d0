package filesync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/shortage"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/join"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

// SnapshotCopier gives a follower copies of the primary's snapshots (snapshots.backup_fetch).
type SnapshotCopier struct {
	SnapshotCopierDeps
	client   *join.Client
	backfill *Backfill
	web      *http.Client
	due      chan struct{} // buffer of one: the digest of a snapshot was committed

	fetching sync.Mutex // two fetches of one snapshot would write the same file
}

// SnapshotCopierDeps has what the SnapshotCopier uses of its node. All fields are required.
type SnapshotCopierDeps struct {
	Config    *config.Config
	Log       core.Logger
	Pauses    *shortage.Pauses
	Service   *custody.Service
	Store     *kv.Store
	Snapshots *snapshot.Dir
	Replica   *consensus.Replica
	Roster    *core.Roster
	Locator   *core.Locator
}

// NewSnapshotCopier returns a copier that shares the connections of backfill.
func NewSnapshotCopier(client *join.Client, backfill *Backfill, deps SnapshotCopierDeps) *SnapshotCopier {
	return &SnapshotCopier{SnapshotCopierDeps: deps, client: client, backfill: backfill, web: backfill.web.Client, due: make(chan struct{}, 1)}
}

// OnEvidence is the commit hook for the record of a snapshot's digest.
func (s *SnapshotCopier) OnEvidence(synod.TxID, kv.MapWrites) {
	select {
	case s.due <- struct{}{}:
	default:
	}
}

// Run fetches each new snapshot. If they come faster than that, it skips to the newest.
func (s *SnapshotCopier) Run(ctx context.Context) error {
	cfg := &s.Config.Snapshots.BackupFetch
	retry := newSnapshotRetry(s.Config.Snapshots.Directory)
	for cfg.Enabled {
		select {
		case <-ctx.Done():
			return nil
		case <-s.due:
		case <-retry.tick():
			if !retry.due() {
				continue
			}
		}
		seqno := recordedSnapshot(s.Store)
		err := s.fetch(ctx, seqno)
		for try := int64(1); err != nil && shortage.Cause(err) == nil && try < cfg.Tries && ctx.Err() == nil; try++ {
			_ = ctxtime.Sleep(ctx, cfg.Wait) // the primary completes the file only after the commit
			err = s.fetch(ctx, seqno)
		}
		s.web.CloseIdleConnections()
		retry.record(err)
		s.Pauses.Record(ctx, "copies of snapshots", err)
		if err != nil && retry.cause == nil && ctx.Err() == nil {
			s.Log.LogAttrs(ctx, slog.LevelWarn, "failed to fetch the primary's snapshot", slog.Uint64("seqno", uint64(seqno)), slog.String("err", err.Error()))
		}
	}
	return nil
}

// fetch gets the snapshot at seqno or a newer one, unless this node has it or writes it.
func (s *SnapshotCopier) fetch(ctx context.Context, seqno synod.SeqNo) error {
	have, err := s.Snapshots.List()
	if err != nil || (len(have) > 0 && have[0].Name.SeqNo >= seqno) || s.Replica.Role().Leading {
		return err
	}
	return s.fetchSince(ctx, seqno, join.FetchLimit{Bytes: s.Config.Snapshots.BackupFetch.SizeMax, Key: "snapshots.backup_fetch.max_size"})
}

// FetchForRetention gets the primary's newest snapshot, if it is at least as new as seqno. A node needs one before it
// prunes its ledger, whether snapshots.backup_fetch is enabled or not.
func (s *SnapshotCopier) FetchForRetention(ctx context.Context, seqno synod.SeqNo) error {
	defer s.web.CloseIdleConnections()
	limit := catchUpLimit(&s.Config.Command)
	room := retentionReserve.Room(s.backfill.Space, s.Config.Snapshots.Directory)
	if room < limit.Bytes {
		limit = join.FetchLimit{Bytes: room, Key: "the free space in snapshots.directory"}
	}
	return s.fetchSince(ctx, seqno, limit)
}

// retentionReserve is what remains free for new entries, because all followers fetch at the same time. It is smaller
// than that of Backfill: only after the fetch can a node prune, and so make room.
var retentionReserve = ledger.Reserve{Divisor: 100, BytesMax: 256 << 20}

func (s *SnapshotCopier) fetchSince(ctx context.Context, seqno synod.SeqNo, limit join.FetchLimit) error {
	s.fetching.Lock()
	defer s.fetching.Unlock()
	primary, _ := s.Locator.Primary()
	info, ok := s.Roster.Get(primary)
	if !ok {
		return errors.New("the primary is not known")
	}
	cfg := &s.Config.Snapshots.BackupFetch
	names := slices.Sorted(maps.Keys(info.RPCInterfaces))
	if cfg.Interface != "" {
		if !slices.Contains(names, cfg.Interface) {
			return fmt.Errorf("snapshots.backup_fetch.target_rpc_interface is %q, but the primary has the interfaces %q", cfg.Interface, names)
		}
		names = []string{cfg.Interface}
	}
	var failed error
	for _, name := range names {
		// One less, because since is exclusive on some interfaces.
		target := fmt.Sprintf("https://%s/node/snapshot?since=%d", info.RPCInterfaces[name].PublishedAddress, seqno-1)
		file, err := s.client.Fetch(ctx, s.web, target, limit, func(in *snapshot.Incoming) error { return keepOwn(ctx, s.Service, in) })
		if err == nil {
			s.Log.Info(ctx, "Fetched the primary's snapshot", slog.String("file", file.String()))
			return nil
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// keepOwn keeps a fetched snapshot if it is a valid one of this service.
func keepOwn(ctx context.Context, service *custody.Service, in *snapshot.Incoming) error {
	_, err := in.Keep(ctx, snapshot.Trust{Service: []byte(service.PEM())})
	return err
}
