package filesync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/join"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/receipt"
)

// StartSnapshot is the snapshot from which a node that joins or recovers begins. Start
// chooses it. Then it belongs to runReplica, and after a recovery to privateRecovery, which
// closes it.
type StartSnapshot struct {
	StartSnapshotDeps
	client *join.Client

	withheld *withheldSnapshot // the chosen snapshot, if File comes only with FetchWithheld
	changed  bool              // the node has chosen another snapshot since its first join request
	seqno    atomic.Uint64

	File     *snapshot.File // nil if there is none, or if it is no longer needed
	SignedBy string         // PEM of the service whose node signed it; final before the store has a row
	previous bool           // at a join: signedBy is an earlier service. Certificates cannot tell, because they are renewed
	Evidence *ledger.Entry  // set for a snapshot of an earlier identity; see snapshot.Origin
	Digest   [32]byte       // set by ChooseToJoin, or by the first LoadInto
}

// StartSnapshotDeps has what the StartSnapshot uses of its node. All fields are required.
type StartSnapshotDeps struct {
	Config    *config.Config
	Log       core.Logger
	Service   *custody.Service
	Snapshots *snapshot.Dir
}

// NewStartSnapshot returns a choice without a snapshot.
func NewStartSnapshot(client *join.Client, deps StartSnapshotDeps) *StartSnapshot {
	return &StartSnapshot{StartSnapshotDeps: deps, client: client}
}

// Seqno returns the seqno of the state with which this node began, or 0 without a snapshot. Any goroutine may call it.
func (s *StartSnapshot) Seqno() synod.SeqNo { return synod.SeqNo(s.seqno.Load()) }

// ChooseToJoin chooses the newest valid snapshot for a node that joins. It first fetches the
// service's newest one, if so configured.
func (s *StartSnapshot) ChooseToJoin(ctx context.Context) error {
	withheld := s.fetchRecent(ctx)
	var digest [32]byte
	f, refused, err := s.Snapshots.Newest(func(f *snapshot.File) error {
		return s.tryServices(ctx, func(service string) error {
			proof, err := snapshot.Verify(metered(ctx, "verifying the snapshot", f), f.Size, snapshot.Trust{Service: []byte(service), Name: f.Name})
			if err == nil { // a snapshot from after the join request could skip what the giver's record lacks
				digest = proof.Digest
			}
			return err
		})
	})
	s.logRefused(ctx, refused)
	hasNone := errors.Is(err, snapshot.ErrNotFound)
	switch {
	case hasNone && withheld != nil:
		s.chooseWithheld(ctx, withheld)
		return nil
	case hasNone:
		return damagedSnapshot(refused)
	case err != nil:
		return err
	case withheld != nil && withheld.Name.SeqNo > f.Name.SeqNo:
		s.chooseWithheld(ctx, withheld)
		return f.Close()
	}
	s.File = f
	s.choose(f.Name.SeqNo, digest)
	s.Log.Info(ctx, "Joining from snapshot", slog.String("file", f.Path), slog.Uint64("seqno", uint64(f.Name.SeqNo)))
	return nil
}

// fetchRecent fetches the service's newest snapshot, if so configured. If the service withholds it, the result describes it.
func (s *StartSnapshot) fetchRecent(ctx context.Context) *join.WithheldError {
	if !s.Config.Command.Join.FetchRecentSnapshot {
		return nil
	}
	err := s.fetchNewest(ctx)
	withheld, isWithheld := errors.AsType[*join.WithheldError](err)
	switch {
	case errors.Is(err, join.ErrNoSnapshot):
		s.Log.Info(ctx, "The service has no snapshot to join from", slog.String("err", err.Error()))
	case err != nil && !isWithheld:
		s.Log.LogAttrs(ctx, slog.LevelWarn, "failed to fetch a snapshot", slog.String("err", err.Error()))
	}
	return withheld
}

// ChooseToRecover chooses the newest valid snapshot of the service to recover, if there is
// any. It can be from an earlier identity of this service. A snapshot of another service is an
// error: either the configured identity is wrong, or the files are.
func (s *StartSnapshot) ChooseToRecover(ctx context.Context, previous string) error {
	dirs := append([]string{s.Config.Ledger.Directory}, s.Config.Ledger.ReadOnlyDirectories...)
	var foreign error
	var replay bool
	f, refused, err := s.Snapshots.Newest(func(f *snapshot.File) error {
		origin, err := snapshot.FindOrigin(metered(ctx, "verifying the snapshot", f), f.Size, f.Name, previous, dirs)
		s.SignedBy, s.Evidence, replay = origin.Service, origin.Evidence, origin.WholeLedger
		if errors.Is(err, receipt.ErrWrongService) && foreign == nil {
			// The first words are CCF's (CCF: src/node/snapshot_serdes.h).
			foreign = fmt.Errorf("Previous service identity does not endorse the node identity that signed the snapshot %s: "+ //nolint:staticcheck // shown to operators
				"give the last identity of the service in command.recover.previous_service_identity_file, with all ledger files after the snapshot, or remove the snapshot to recover from the ledger alone", f.Path)
		}
		return err
	})
	s.logRefused(ctx, refused)
	switch {
	case foreign != nil:
		if err == nil {
			err = f.Close()
		}
		return &core.Error{Exit: core.ExitValidation, Err: errors.Join(foreign, ignoreNotFound(err))}
	case errors.Is(err, snapshot.ErrNotFound):
		return nil
	case err != nil:
		return err
	case replay:
		// On hardware, such a snapshot counts only if the last recovery began from it; see custody.CheckSnapshot.
		s.SignedBy, s.Evidence = "", nil
		s.Log.Info(ctx, "Reading the whole ledger: the newest snapshot is from before an earlier recovery", slog.String("file", f.Path))
		return f.Close()
	}
	s.File = f
	s.seqno.Store(uint64(f.Name.SeqNo))
	s.Log.Info(ctx, "Recovering from snapshot", slog.String("file", f.Path), slog.Uint64("seqno", uint64(f.Name.SeqNo)))
	return nil
}

// metered returns a reader of a snapshot that reports its progress.
func metered(ctx context.Context, step string, f *snapshot.File) io.ReaderAt {
	return progress.Begin(ctx, step, f.Size).ReaderAt(f)
}

// loadMetered is snapshot.Load, and reports its progress.
func loadMetered(ctx context.Context, f *snapshot.File, trust snapshot.Trust, chain *secrets.Chain, store *kv.Store) (*snapshot.Loaded, error) {
	meter := progress.Begin(ctx, "loading the snapshot", snapshot.LoadBytes(f, f.Size, chain))
	return snapshot.Load(meter.ReaderAt(f), f.Size, trust, chain, store)
}

func ignoreNotFound(err error) error {
	if errors.Is(err, snapshot.ErrNotFound) {
		return nil
	}
	return err
}

// damagedSnapshot returns an error if one of the refused snapshots is damaged. The node then
// stops, instead of replaying the whole ledger without being asked to (CCF:
// tests/e2e_operations.py, test_nulled_snapshot). Valid snapshots of an earlier service are
// ignored.
func damagedSnapshot(refused []snapshot.Refused) error {
	for _, r := range refused {
		if errors.Is(r.Err, snapshot.ErrEmpty) || errors.Is(r.Err, snapshot.ErrNotFound) || errors.Is(r.Err, receipt.ErrWrongService) {
			continue
		}
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("no usable snapshot: %s: %w: replace the file, or remove it to read the whole ledger", r.Path, r.Err)}
	}
	return nil
}

// logRefused logs the refused snapshots.
func (s *StartSnapshot) logRefused(ctx context.Context, refused []snapshot.Refused) {
	for _, r := range refused {
		if errors.Is(r.Err, snapshot.ErrEmpty) {
			s.Log.Info(ctx, "Ignoring empty snapshot file "+r.Name.String()) // CCF's text
			continue
		}
		s.Log.LogAttrs(ctx, slog.LevelWarn, "snapshot refused", slog.String("file", r.Path), slog.String("err", r.Err.Error()))
	}
}

// tryServices calls try with the certificate of the service that this node joins. If the
// snapshot belongs to another service, it tries those that this service was recovered from.
func (s *StartSnapshot) tryServices(ctx context.Context, try func(service string) error) error {
	s.SignedBy, s.previous = s.Service.PEM(), false
	err := try(s.SignedBy)
	if !errors.Is(err, receipt.ErrWrongService) {
		return err
	}
	for _, previous := range s.client.PreviousIdentities(ctx) {
		s.SignedBy, s.previous = previous, true
		err = try(previous)
		if !errors.Is(err, receipt.ErrWrongService) {
			break
		}
	}
	return err
}

// Trust returns the service and name that the chosen snapshot must match.
func (s *StartSnapshot) Trust(f *snapshot.File) snapshot.Trust {
	trust := snapshot.Origin{Service: s.SignedBy, Evidence: s.Evidence}.Trust(f.Name)
	trust.Running = s.Service.PEM()
	return trust
}

// fetchNewest fetches the service's newest snapshot (CCF: src/snapshots/fetch.h).
func (s *StartSnapshot) fetchNewest(ctx context.Context) error {
	j := &s.Config.Command.Join
	var err error
	for range max(j.FetchSnapshotTries, 1) {
		_, _, err = s.fetch(ctx, "https://"+j.TargetRPCAddress+"/node/snapshot", [32]byte{})
		_, isWithheld := errors.AsType[*join.WithheldError](err)
		if err == nil || isWithheld || errors.Is(err, join.ErrNoSnapshot) || errors.Is(err, join.ErrForeign) {
			return err
		}
		if err := ctxtime.Sleep(ctx, j.FetchSnapshotWait); err != nil {
			return err
		}
	}
	return err
}

// fetch fetches, verifies and saves a snapshot. Unless want is zero, the snapshot must have that digest.
func (s *StartSnapshot) fetch(ctx context.Context, url string, want [32]byte) (name ledger.SnapshotName, digest [32]byte, err error) {
	client := s.client.Open()
	defer client.CloseIdleConnections()
	limit := join.FetchLimit{Bytes: s.Config.Command.Join.FetchSnapshotSizeMax, Key: join.LimitKey}
	name, err = s.client.Fetch(ctx, client, url, limit, func(in *snapshot.Incoming) error {
		return s.tryServices(ctx, func(service string) error {
			proof, err := in.Keep(ctx, snapshot.Trust{Service: []byte(service), Digest: want})
			if err == nil {
				digest = proof.Digest
			}
			return err
		})
	})
	return name, digest, err
}
